/**
 * A member that counts until it is killed. First it prints what it finds, then each acknowledged
 * value. Arguments: directory, `memory` or `disk`.
 */
import { startNode } from '#node';
import { Counters } from './counters.mjs';

const [, , directory, state] = process.argv;
const alone = { id: 1, name: 'n1', peerAddress: '127.0.0.1:1', clientAddress: '' };
const started = await startNode({
  directory,
  state,
  machine: () => new Counters(),
  peerListen: null,
  clientListen: null,
  advertise: { peer: alone.peerAddress },
  start: { how: 'bootstrap', clusterId: 'counters', id: 1, members: [alone] },
  raft: { electionTimeoutMin: 50, electionTimeoutMax: 100, heartbeatInterval: 20 },
  snapshot: { everyEntries: 300, keep: 10 },
});
if (!started.ok) throw new Error(started.sentence);
const { node } = started;

async function ask(request) {
  for (;;) {
    const reply = await node.request(request);
    if (reply.type === 'Ok') return reply.value;
  }
}

console.log((await ask({ type: 'Query', mode: 'linearizable', query: ['get', 'x'] })) ?? 0);
for (;;) {
  const command = ['add', 'x', 1];
  const value = await ask({
    type: 'Command',
    sessionId: 0,
    sequence: 0,
    firstIncomplete: 0,
    command,
  });
  // Rows of its own for each value, so that batches and tables fill.
  await Promise.all(
    Array.from({ length: 20 }, (_, at) =>
      node.request({
        type: 'Command',
        sessionId: 0,
        sequence: 0,
        firstIncomplete: 0,
        command: ['add', `${value % 500}-${at}`, 1],
      }),
    ),
  );
  console.log(value);
}
