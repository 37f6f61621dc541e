/**
 * A short workload with a few restarts, for a cluster of one with the key-value store on disk, and
 * the check of what is left after damage. Each value is a function of the number of its write.
 */
import { KvMachine } from '../../packages/kv/src/index.ts';
import { type RunningNode, type Starting, startNode } from '../../packages/node/src/index.ts';
import type { Inspection } from './inspect.ts';
import type { Acknowledged } from './life.ts';

const KEYS = 90;
/** Writes before each of the first restarts, at which LevelDB turns its log into a table. */
const RESTARTS = [50, 100];
const ALONE = { id: 1, name: 'n1', peerAddress: '127.0.0.1:1', clientAddress: '' };

const keyOf = (write: number): string => `key${write % KEYS}`;
/** The value of a write. Longer values are stored apart from their rows. */
const textOf = (write: number): string => `${write};`.repeat(1 + (write % 7) * 20);

function start(directory: string, onWarning: (sentence: string) => void): Promise<Starting> {
  return startNode({
    directory,
    state: 'disk',
    stateCacheBytes: 4096,
    machine: () => new KvMachine(),
    peerListen: null,
    clientListen: null,
    advertise: { peer: ALONE.peerAddress },
    start: { how: 'bootstrap', clusterId: 'flips', id: 1, members: [ALONE] },
    raft: { electionTimeoutMin: 20, electionTimeoutMax: 40, heartbeatInterval: 5 },
    snapshot: { everyEntries: 20, keep: 0 },
    log: (event) => {
      if (event.type === 'StorageWarning') onWarning(event.sentence);
    },
  });
}

/** Repeats the request until the member leads. */
async function ask(
  node: RunningNode,
  request: Parameters<RunningNode['request']>[0],
): Promise<unknown> {
  for (const deadline = performance.now() + 30_000; ;) {
    const reply = await node.request(request);
    if (reply.type === 'Ok') return reply.value;
    if (performance.now() > deadline) throw new Error(`no answer: ${JSON.stringify(reply)}`);
  }
}

export async function liveOnRows(
  directory: string,
  until: number,
  onAcknowledged: (acked: Acknowledged) => void,
): Promise<void> {
  let write = 1;
  for (const last of [...RESTARTS, until]) {
    const started = await start(directory, () => {});
    if (!started.ok) throw new Error(started.sentence);
    for (; write <= last; write += 1) {
      const command = ['put', 'default', keyOf(write), textOf(write)];
      await ask(started.node, {
        type: 'Command',
        sessionId: 0,
        sequence: 0,
        firstIncomplete: 0,
        command,
      });
      onAcknowledged({ index: write, sealed: 0 });
    }
    await started.node.stop();
  }
}

/**
 * Every acknowledged value must be there, unless the member says that its state is lost, and then
 * answers no read.
 */
export async function inspectRows(directory: string, acked: Acknowledged): Promise<Inspection> {
  let warning = '';
  const started = await start(directory, (sentence) => {
    warning = sentence;
  });
  if (!started.ok) {
    const { code, sentence } = started;
    return { outcome: code === 'DIRECTORY_DAMAGED' ? 'refused' : 'VIOLATION', sentence };
  }
  const { node } = started;
  const isLost = /the state on disk, .*is missing or damaged/.test(warning);
  const wrong = await (isLost ? answerWithoutState(node) : wrongValue(node, acked));
  await node.stop();
  if (wrong !== null) return { outcome: 'VIOLATION', sentence: `${wrong} (${warning})` };
  if (isLost) return { outcome: 'repairable', sentence: warning };
  return { outcome: warning === '' ? 'intact' : 'warned', sentence: warning };
}

const readOf = (write: number) =>
  ({ type: 'Query', mode: 'linearizable', query: ['get', 'default', keyOf(write)] }) as const;

async function answerWithoutState(node: RunningNode): Promise<string | null> {
  const reply = await node.request(readOf(1));
  return reply.type === 'Ok' ? 'a read was answered without a state' : null;
}

async function wrongValue(node: RunningNode, { index }: Acknowledged): Promise<string | null> {
  for (let write = index; write > index - KEYS; write -= 1) {
    const answer = JSON.stringify(await ask(node, readOf(write)));
    // The write after the last acknowledged one may have been carried out.
    const allowed = [write, write + KEYS].filter((one) => one <= index + 1);
    if (!allowed.some((one) => answer.includes(`"${textOf(one)}"`))) {
      return `write ${write} was acknowledged, and its key is ${answer}`;
    }
  }
  return null;
}
