/** The events of a member as lines of a log. */
import type { NodeEvent } from '../../../node/src/index.ts';
import { sanitizeBlock, withLocalCommands } from '../../../support/src/index.ts';
import { withOptionNames } from '../option-names.ts';
import { LogThrottle } from './log-throttle.ts';

type EventLogger = Readonly<Record<NodeEvent['level'], (fields: object, message: string) => void>>;

/** Fewer stack traces than other messages are logged, since each takes several lines. */
const STACKS_PER_WINDOW = 2;

/** The default log of `createNode`: warnings and errors on stderr. */
export function warningWriter(name: string): (event: NodeEvent) => void {
  const print = (_: object, message: string): void =>
    console.warn(
      '%s',
      sanitizeBlock(`seedraft (${name}): ${withLocalCommands(withOptionNames(message))}`),
    );
  const ignore = (): void => {};
  return eventWriter({ debug: ignore, info: ignore, warn: print, error: print });
}

/** Events that unauthenticated clients can cause, and that are rare otherwise. */
export const UNAUTHENTICATED_EVENTS: ReadonlySet<NodeEvent['type']> = new Set([
  'BadFrame',
  'ConnectionRefused',
  'PeerRefused',
]);

/** Returns a function that logs the events of a member. */
export function eventWriter(logger: EventLogger): (event: NodeEvent) => void {
  const throttle = new LogThrottle();
  let id = 0;
  return (event) => {
    const { level, ...fields } = event;
    if (event.type === 'Started') id = event.id;
    if (isOwnLeadership(event, id)) {
      logger[level](fields, 'leads the cluster');
      return;
    }
    // MachineFailed is throttled too, since a client can repeat a failing call at will. But the
    // line with an error's id must appear, since a user has got that id. Its sender limits such lines.
    const isThrottled =
      event.type === 'MachineFailed'
        ? event.errorId === undefined
        : UNAUTHENTICATED_EVENTS.has(event.type);
    if (!isThrottled) {
      logger[level](fields, describeEvent(event));
      return;
    }

    // Each handler is throttled separately, so that one cannot hide the errors of the others.
    const handler = event.type === 'MachineFailed' ? event.handler : undefined;
    const withheld =
      handler === undefined
        ? throttle.admit(event.type, performance.now())
        : throttle.admit(handler, performance.now(), STACKS_PER_WINDOW);
    if (withheld === null) return;
    const message = describeEvent(event);
    if (withheld === 0) logger[level](fields, message);
    else {
      const noted = message.replace(
        /$/m,
        ` (and ${withheld} similar messages before, which were not logged)`,
      );
      logger[level]({ ...fields, withheld }, noted);
    }
  };
}

/** Whether the event only says that member `id` has learned that it is the leader itself. */
export function isOwnLeadership(event: NodeEvent, id: number): boolean {
  return event.type === 'Raft' && event.event.type === 'LeaderKnown' && event.event.leader === id;
}

/** The log message for an event. Its implied subject is this member. */
export function describeEvent(event: NodeEvent): string {
  switch (event.type) {
    case 'Started':
      return `started as member ${event.id} of ${event.clusterId}; members at ${event.peerAddress}, clients at ${event.clientAddress || 'no port'}`;
    case 'ApiWarning':
    case 'StorageWarning':
    case 'NameUnresolved':
    case 'StateMove':
    case 'Migration':
    case 'FeatureLevel':
    case 'HardStop':
    case 'Delay':
    case 'MachineFailed':
      return event.sentence;
    case 'ProblemRaised':
      return event.sentence;
    case 'ProblemCleared':
      return `resolved: ${event.sentence}`;
    case 'Raft':
      return describeRaft(event.event);
    case 'PeerConnected':
      return `connected with member ${event.id} at ${event.address}`;
    case 'PeerDisconnected':
      return `lost member ${event.id} at ${event.address}: ${event.reason}`;
    case 'PeerRefused':
      return event.by === 'us'
        ? `refused ${event.id === 0 ? 'an unknown peer' : `member ${event.id}`} at ${event.address}: ${event.sentence}`
        : `was refused by ${event.address}: ${event.sentence}`;
    case 'PeerSlow':
      return `disconnected member ${event.id}, which reads too slowly (${event.waitingBytes} bytes waited)`;
    case 'BadFrame':
      return `closed a ${event.from}'s connection from ${event.address}: ${event.reason} (${event.code})`;
    case 'ConnectionRefused':
      return `refused a ${event.from}'s connection from ${event.address}: ${event.reason}`;
    case 'ClientConnected':
      return `client ${event.client} connected from ${event.address}`;
    case 'ClientDisconnected':
      return `client ${event.client} at ${event.address} disconnected: ${event.reason}`;
    case 'Founding':
      return event.sentence;
    case 'Founded':
      return 'all initial members have answered: bootstrap is complete';
    case 'Joining':
      return `joining: ${event.step}`;
    case 'Stopping':
      return `stopping: ${event.step}`;
    case 'Stopped':
      return `stopped (${event.code}): ${event.sentence}${event.report === '' ? '' : ` Details: ${event.report}`}`;
  }
}

type RaftEvent = Extract<NodeEvent, { type: 'Raft' }>['event'];

function describeRaft(event: RaftEvent): string {
  switch (event.type) {
    case 'BecameRole':
      return `is ${event.role} in term ${event.term} (${event.reason})`;
    case 'LeaderKnown':
      return `follows member ${event.leader}, leader of term ${event.term}`;
    case 'ConfigurationInForce': {
      const { members, outgoing } = event.configuration;
      const who = members.map(({ id, role }) => (role === 'voter' ? `${id}` : `${id} (${role})`));
      return `members as of entry ${event.index}: ${who.join(', ')}${outgoing === null ? '' : `; joint with the previous voters ${outgoing.join(', ')}`}`;
    }
    case 'Truncated':
      return `drops its uncommitted entries from ${event.fromIndex} on: the entries of a later leader replace them`;
    case 'FollowerLost':
      return (
        `member ${event.id} has lost entries ${event.fromIndex} to ${event.toIndex}, which it had acknowledged, and receives them again: was its data directory restored from a copy, or ` +
        "its VM from a snapshot? See 'Never restore a member's directory from a copy' in docs/operating/disaster-recovery.md"
      );
    case 'SnapshotInstalled':
      return `installed a snapshot up to entry ${event.snapshot.lastIncludedIndex}`;
    case 'SnapshotNeeded':
      return `needs a snapshot (${event.reason})`;
    case 'LinksOverloaded':
      return `hands over leadership, with ${event.uncommittedBytes} bytes still queued on its overloaded links`;
    case 'HighWater':
      return `refuses writes until followers have caught up: ${event.uncommittedBytes} bytes of entries are not committed yet`;
    case 'LowWater':
      return 'accepts writes again';
  }
}
