/** A full member of a three-member cluster that also speaks the Redis protocol. */
import { hostname } from 'node:os';
import { MemberGateway, openApi } from '../../../packages/api/src/index.ts';
import { KvMachine } from '../../../packages/kv/src/index.ts';
import { startNode } from '../../../packages/node/src/index.ts';
import { leaderAsker } from '../../../packages/server/src/serve/ask-leader.ts';

const name = hostname();
const members = [1, 2, 3].map((id) => ({
  id,
  name: `store-${id}`,
  peerAddress: `store-${id}:7000`,
  clientAddress: `store-${id}:7001`,
}));
const started = await startNode({
  directory: '/data',
  machine: () => new KvMachine(),
  peerListen: { host: name, port: 7000 },
  clientListen: { host: name, port: 7001 },
  advertise: { peer: `${name}:7000`, client: `${name}:7001` },
  start: { how: 'bootstrap', clusterId: 'simulated', id: Number(name.at(-1)), members },
  raft: { forwardProposals: true },
});
if (!started.ok) throw new Error(started.sentence);
const { node } = started;
const askLeader = leaderAsker(
  () => node.status(),
  () => ({ token: '' }),
);
const gateway = new MemberGateway(node, { askLeader });
await openApi({ protocol: 'redis', listen: { host: name, port: 6379 }, gateway });
console.log('serves Redis');
