/** Proves that a starting member and `status` both reach a cluster at a round trip of 600 ms. */
import { readFileSync } from 'node:fs';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { findCluster } from '../../packages/node/src/join/join.ts';
import { joiningOf, NodeEnvironment } from '../../packages/node/src/node-environment.ts';
import { resolveOptions } from '../../packages/node/src/settings/options.ts';
import { ask, STATUS_TIMEOUT_MS } from '../../packages/server/src/index.ts';
import { NodeCluster } from '../tools/members.ts';
import { SlowLink, slowProxy } from './slow-proxy.ts';

const pem = (name) => readFileSync(new URL(`./certificates/${name}`, import.meta.url), 'utf8');
const tls = { cert: pem('member.pem'), key: pem('member.key'), ca: pem('ca.pem') };

test('a starting member and status both reach a high-latency cluster over TLS', async () => {
  const cluster = await NodeCluster.start(1, {
    security: { peers: { kind: 'tls', ...tls }, clients: { tls } },
  });
  onTestFinished(() => cluster.stop());
  const { clientAddress } = await cluster.leader();
  const links = [new SlowLink(2, 300), new SlowLink(2, 300)];
  const { address, close } = await slowProxy(Number(clientAddress.split(':')[1]), links);
  onTestFinished(close);

  const options = cluster.options(2, { start: { how: 'join', endpoints: [address] } });
  const environment = new NodeEnvironment(options, resolveOptions(options));
  onTestFinished(() => environment.close());
  const client = await connect({ endpoints: [clientAddress], tls: { ca: tls.ca } });
  onTestFinished(() => client.close());
  const [found, answer] = await Promise.all([
    findCluster(joiningOf(environment)),
    ask(client, address, STATUS_TIMEOUT_MS),
  ]);
  expect(found).toMatchObject({ hasBegun: true });
  expect(answer).toMatchObject({ status: { role: 'leader' } });
});
