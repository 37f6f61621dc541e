/**
 * Runs one member in a separate process, to be measured and killed. It takes its options as JSON in
 * argv, and prints only errors. It sends its metrics to its parent once it runs, and in answer to
 * each IPC message.
 */
import { existsSync, readdirSync, readlinkSync } from 'node:fs';
import path from 'node:path';
import { type ApiLimits, MemberGateway, openApi, type ProtocolName } from 'seedraft/api';
import { type NodeEvent, type NodeMetrics, type NodeOptions, startNode } from 'seedraft/node';
import type { MemberStatus } from 'seedraft/wire';
import { CountingMachine } from './counting-machine.ts';

export type MemberOptions = Omit<NodeOptions, 'machine' | 'log' | 'storage'> & {
  /** Other systems' protocols, and the port of each. */
  readonly apis?: Readonly<Partial<Record<ProtocolName, number>>>;
  readonly apiLimits?: Partial<ApiLimits>;
};

/** The answer to any message. */
export interface MemberMetrics {
  readonly status: MemberStatus;
  readonly metrics: NodeMetrics;
  /** How often each event happened, by its name and distinguishing fields. */
  readonly events: Readonly<Record<string, number>>;
  /** How often each write-once key was written. */
  readonly writes: CountingMachine['writes'];
  /** The number of open sockets, or 0 if the system does not report it. */
  readonly sockets: number;
}

const { apis = {}, apiLimits, ...options } = JSON.parse(process.argv[2] ?? '{}') as MemberOptions;
const machine = new CountingMachine();
const events: Record<string, number> = {};
const started = await startNode({
  ...options,
  machine,
  log: (event) => {
    const name = nameOf(event);
    events[name] = (events[name] ?? 0) + 1;
  },
});
if (!started.ok) {
  console.error(`${started.code}: ${started.sentence}`);
  process.exit(1);
}
const { node } = started;
const gateway = new MemberGateway(node);
for (const [protocol, port] of Object.entries(apis)) {
  const listen = { host: '127.0.0.1', port };
  const limits = apiLimits ?? {};
  await openApi({ protocol: protocol as ProtocolName, listen, door: gateway, limits });
}
process.on('SIGTERM', () => void node.stop());
// The parent process has ended.
process.on('disconnect', () => process.exit(1));
process.on('message', () => void sendMetrics());
await sendMetrics();
const { code, sentence } = await node.stopped;
if (code !== 'STOPPED') console.error(`${code}: ${sentence}`);
process.exit(code === 'STOPPED' ? 0 : 1);

async function sendMetrics(): Promise<void> {
  const metrics = await node.metrics();
  const { writes } = machine;
  const stats = { status: node.status(), metrics, events, writes, sockets: openSockets() };
  process.send?.(stats satisfies MemberMetrics);
}

/** Counts open sockets, which is the only way to see a leaked connection. */
function openSockets(): number {
  const open = '/proc/self/fd';
  if (!existsSync(open)) return 0;
  return readdirSync(open).filter((each) => {
    try {
      return readlinkSync(path.join(open, each)).startsWith('socket:');
    } catch {
      // This was the descriptor of the listing itself.
      return false;
    }
  }).length;
}

/** Names an event. The number of distinct names stays small, whatever clients send. */
function nameOf(event: NodeEvent): string {
  switch (event.type) {
    case 'Raft':
      return event.event.type;
    case 'BadFrame':
      return `${event.type} ${event.from} ${event.code}`;
    case 'ConnectionRefused':
      return `${event.type} ${event.from}`;
    case 'PeerRefused':
      return `${event.type} ${event.code}`;
    default:
      return event.type;
  }
}
