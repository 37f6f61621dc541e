/**
 * Sends a query directly behind a command on one connection, while the leader writes its log. The
 * query need not see the command, which may not be committed yet. But once the query is answered,
 * the command must be in the leader's log.
 */
import type { Socket } from 'node:net';
import { setTimeout as wait } from 'node:timers/promises';
import { expose } from 'seedraft/programs';
import type { ClientReply, ReadMode } from '../../../../replica/src/index.ts';
import {
  encodeClient,
  FrameDecoder,
  type MemberStatus,
  type RequestFrame,
  readClientFrame,
  WIRE_VERSION,
} from '../../../../wire/src/index.ts';
import { dial, withTimeout } from '../../clients/dial.ts';
import { OperationError } from '../../store.ts';
import { MEMBERS, PORTS } from '../ports.ts';
import { pick } from './draw.ts';
import type { DrawTask } from './task.ts';

type Request = RequestFrame['request'];
type Ask = (request: Request) => Promise<ClientReply>;

const TIMEOUT_MS = 500;
/**
 * The key that this check writes. Its operations are not recorded for the linearizability check.
 */
const KEY = 'pipelined';
const PUT: Request = {
  type: 'Command',
  sessionId: 0,
  sequence: 0,
  firstIncomplete: 0,
  command: ['put', 'default', KEY, ''],
};

export const pipelinedQuery: DrawTask = () => {
  const mode = pick<ReadMode>(['linearizable', 'lease', 'stale']);
  return {
    title: `a ${mode} query directly behind a command`,
    cost: { messages: 10, steps: 4 },
    async run() {
      await Promise.all(MEMBERS.map((member) => pipelineQuery(member, mode)));
    },
  };
};

async function pipelineQuery(member: string, mode: ReadMode): Promise<void> {
  try {
    const socket = await dial(`${member}:${PORTS.native}`, TIMEOUT_MS);
    await withTimeout(TIMEOUT_MS, socket, checkOrder(greet(socket), mode));
    socket.destroy();
  } catch (error) {
    if (!(error instanceof OperationError)) throw error;
  }
}

async function checkOrder(ask: Ask, mode: ReadMode): Promise<void> {
  const termAsLeader = (status: MemberStatus | null): number | null =>
    status?.role === 'leader' ? status.term : null;

  const term = termAsLeader(await statusOf(ask));
  if (term === null) return;
  // The first command makes the leader write to its disk, and the second arrives during that write.
  const first = ask(PUT);
  await wait(1);
  const second = ask(PUT);
  const query = await ask({ type: 'Query', mode, query: ['get', 'default', KEY] });
  const after = await statusOf(ask);
  const [earlier, command] = await Promise.all([first, second]);
  if (query.type !== 'Ok' || command.type !== 'Ok' || termAsLeader(after) !== term) return;

  if (earlier.type === 'Ok' && query.index < earlier.index) expose('hasPipelined', true);
  const { id, lastIndex } = after!;
  if (command.index > lastIndex) {
    expose(
      'overtaking',
      `member ${id} answered a ${mode} query while its log ended at ${lastIndex}, but the command before the query became entry ${command.index}`,
    );
  }
}

async function statusOf(ask: Ask): Promise<MemberStatus | null> {
  const reply = await ask({ type: 'Status' });
  return reply.type === 'Ok' ? (reply.value as MemberStatus) : null;
}

/**
 * Speaks the wire protocol directly on the socket. `seedraft/client` would batch, retry and
 * redirect requests, and so hide their order.
 */
function greet(socket: Socket): Ask {
  const decoder = new FrameDecoder();
  const resolvers: ((reply: ClientReply) => void)[] = [];
  socket.on('data', (bytes: Uint8Array) => {
    for (const frame of decoder.push(bytes).frames) {
      const read = readClientFrame(frame);
      if (read.ok && read.message.type === 'reply')
        resolvers[read.message.requestId - 1]!(read.message.reply);
    }
  });
  socket.write(
    encodeClient({ type: 'hello', version: WIRE_VERSION, clusterId: '', client: KEY, token: '' }),
  );
  return (request) =>
    new Promise((resolve) => {
      const requestId = resolvers.push(resolve);
      socket.write(encodeClient({ type: 'request', requestId, request }));
    });
}
