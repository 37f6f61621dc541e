/**
 * Proves that each flag of `serve` and `compat` reaches the option of the member that it stands
 * for. The tests of the node and of the protocols prove what these options do.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { CliCommand } from '../../../../packages/seedraft/src/cli/command.ts';
import { addCompat } from '../../../../packages/seedraft/src/cli/commands/compat.ts';
import { addServe, flagTexts } from '../../../../packages/seedraft/src/cli/commands/serve.ts';
import { raftifyLaunch } from '../../../../packages/server/src/compat/raftify.ts';
import { raftnodeLaunch } from '../../../../packages/server/src/compat/raftnode.ts';
import { uringLaunch } from '../../../../packages/server/src/compat/uring.ts';
import { nodeOptions } from '../../../../packages/server/src/serve/node-options.ts';
import { mergeSettings } from '../../../../packages/server/src/serve/settings.ts';
import { freeAddress, serve } from '../../../tools/members.ts';
import { until } from '../../../tools/until.ts';
import { startStore, terminal } from './terminal.ts';

/** Parses a line with the real command, and returns what a member would be started with. */
function optionsFor(line) {
  const root = new CliCommand().exitOverride().use(addServe).use(addCompat);
  const [served, compat] = root.commands;
  let parsed;
  for (const one of [served, ...compat.commands])
    one.action(() => {
      parsed = one;
    });
  root.parse(line.split(/\s+/), { from: 'user' });
  const launchers = { raftify: raftifyLaunch, raftnode: raftnodeLaunch, uring: uringLaunch };
  if (parsed !== served) return launchers[parsed.name()](parsed.opts(), {});
  const { settings, given } = mergeSettings({
    flags: flagTexts(parsed),
    environment: {},
    file: null,
  });
  return nodeOptions(settings, given);
}

const at = (port) => ({ host: 'a', port });

test.each([
  ['serve --data d --name one', { directory: 'd', name: 'one', start: { how: 'existing' } }],
  [
    'serve --bootstrap --cluster c --id 2 --members 1=a:1/a:2 --members 2=b:1/b:2 --peer-listen b:1',
    { start: { how: 'bootstrap', clusterId: 'c', id: 2, members: [{ id: 1 }, { id: 2 }] } },
  ],
  ['serve --join a:1', { start: { how: 'join', endpoints: ['a:1'], promote: true } }],
  ['serve --join a:1 --learner', { start: { promote: false } }],
  ['serve --peers 2=a:1', { peers: [{ id: 2 }] }],
  [
    'serve --peer-listen a:1 --client-listen a:2 --http-listen off',
    { peerListen: at(1), clientListen: at(2), httpListen: null },
  ],
  [
    'serve --peer-advertise a:1 --client-advertise a:2',
    { advertise: { peer: 'a:1', client: 'a:2' } },
  ],
  ['serve --api redis=1 --api-testing', { apis: [{ protocol: 'redis' }], hasTesting: true }],
  ['serve --api-tls-only', { isTlsOnly: true, hasTesting: false, insecure: false }],
  ['serve --api-tls-only=false', { isTlsOnly: false }],
  ['serve --api-origin http://a --insecure', { origins: ['http://a'], insecure: true }],
  [
    'serve --election-timeout 3s --heartbeat-interval 50ms --lease-reads',
    {
      raft: {
        electionTimeoutMin: 3000,
        electionTimeoutMax: 6000,
        heartbeatInterval: 50,
        leaseReads: true,
      },
    },
  ],
  ['serve --durability paranoid --state disk', { durability: 'paranoid', state: 'disk' }],
  [
    'serve --state-cache 1MiB --max-state 2MiB',
    { stateCacheBytes: 1 << 20, maxStateBytes: 2 << 20 },
  ],
  [
    'serve --snapshot-entries 5 --snapshot-bytes 1KiB --snapshot-bytes-max 2KiB',
    { snapshot: { everyEntries: 5, everyBytes: 1024, mostBytes: 2048 } },
  ],
  ['serve --effect-grace 30s', { effectGrace: 30_000 }],
  ['serve --raise-level-after 1m', { raiseLevelAfter: 60_000 }],
  ['serve --skip-entries 17:9f3a11c2', { skipEntries: ['17:9f3a11c2'] }],
  ['compat raftnode --ip a:2 --peers a:1,a:3', { id: 2, listen: at(2), others: ['a:1', 'a:3'] }],
  ['compat raftnode --ip a:1 --store database', { directory: 'data/raftnode/a-1' }],
  ['compat raftnode --ip a:1 --database d --volume v', { directory: 'v/d/a-1' }],
  ['compat raftnode --ip a:1 --timeout 9', optionsFor('compat raftnode --ip a:1')],
  [
    'compat uring --id 3 --endpoint a:1 --http a:2 --answers doc',
    { name: 'n3', listen: at(1), apiListen: at(2), answers: 'doc', start: null },
  ],
  ['compat uring -i 2 -e a:1 --peers a:7', { waitingMessage: expect.stringContaining('a:7') }],
  [
    'compat raftify --raft-addr a:1 --web-server a:2 --peer-addr a:3',
    { listen: at(1), apiListen: at(2), start: { how: 'join', endpoints: ['a:3'] } },
  ],
])('%s', (line, options) => expect(optionsFor(line)).toMatchObject(options));

test('the first member of uring sets the size of the ring', async () => {
  const { start, onStarted } = optionsFor('compat uring -i 1 -e a:1 --bootstrap --ring-size 77');
  const asked = [];
  await onStarted({ gateway: { ask: ({ command }) => asked.push(command) } });
  expect([start.how, asked]).toEqual(['bootstrap', [expect.arrayContaining([77])]]);
});

test('each side gets its own certificate, key and CA', () => {
  const file = (name) =>
    path.relative('.', path.join(import.meta.dirname, '../../../node/certificates', name));
  const read = (name) => readFileSync(file(name), 'utf8');
  const { credentials } = optionsFor(`serve
    --peer-cert ${file('member.pem')} --peer-key ${file('member.key')} --peer-ca ${file('ca.pem')}
    --client-cert ${file('stranger.pem')} --client-key ${file('stranger.key')}
    --client-ca ${file('other-ca.pem')}`);
  expect([credentials.peerTls, credentials.clientTls]).toMatchObject([
    { cert: read('member.pem'), key: read('member.key'), ca: read('ca.pem') },
    { cert: read('stranger.pem'), key: read('stranger.key'), ca: read('other-ca.pem') },
  ]);
});

test('a member uses the secret, the tokens, the store and the log settings of its flags', async () => {
  const { store, env } = await startStore();
  store.wantedHeaders = { 'x-amz-server-side-encryption': 'AES256' };
  const { file, write, text } = terminal();
  write('secret', 'sixteen characters\n');
  write('tokens', 'admin the-token-of-the-admin');
  const { credentials } = optionsFor(`serve --secret-file ${file('secret')}`);
  expect(credentials.peers).toEqual({ kind: 'secret', secret: 'sixteen characters' });

  const address = await freeAddress();
  const line = `serve --bootstrap --cluster c --tokens-file tokens --log-level debug --log-format json
    --peer-listen ${await freeAddress()} --client-listen ${address} --http-listen off
    --backup s3://bucket/p/ --backup-every 1s --s3-endpoint ${store.endpoint} --s3-encryption AES256`;
  const member = serve(line.split(/\s+/).slice(1), file('.'), env);
  onTestFinished(() => member.end('SIGKILL'));
  await until('a backup', () => store.objects.size > 0 || !member.isRunning);
  expect(member.isRunning, member.output).toBe(true);
  await text(`member list --endpoints ${address}`, 69);
  await text(`member list --endpoints ${address} --token the-token-of-the-admin`);
  await member.end('SIGTERM');
  const levels = member.output
    .trim()
    .split('\n')
    .map((one) => JSON.parse(one).level);
  expect(levels).toContain('debug');
});
