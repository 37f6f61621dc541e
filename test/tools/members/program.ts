/**
 * Runs one member in a separate process, to be measured and killed. It takes its options as JSON in
 * argv, prints only errors, and answers its parent (parent.ts).
 */
import {
  type ApiLimits,
  MemberGateway,
  openApi,
  type ProtocolName,
} from '../../../packages/api/src/index.ts';
import { type NodeEvent, type NodeOptions, startNode } from '../../../packages/node/src/index.ts';
import { CountingMachine } from './counting-machine.ts';
import { serveParent } from './parent.ts';

export type MemberOptions = Omit<NodeOptions, 'machine' | 'log' | 'storage'> & {
  /** Other systems' protocols, and the port of each. */
  readonly apis?: Readonly<Partial<Record<ProtocolName, number>>>;
  readonly apiLimits?: Partial<ApiLimits>;
};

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
  await openApi({ protocol: protocol as ProtocolName, listen, gateway, limits });
}
await serveParent(
  node,
  () => node.stop(),
  () => ({ events, writes: machine.writes }),
);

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
