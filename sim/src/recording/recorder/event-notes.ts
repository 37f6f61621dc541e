/**
 * Notes on each event while a run goes on: its input, its actions, the events it answers, the
 * members it took down, and the operations it belongs to. `RaftNotes` and `ProtocolNotes` add the
 * steps of members.
 */

import { CLIENT_BASE, endpointName } from '../../engine/link.ts';
import type { ClientOperation, Observer } from '../../plan/observer.ts';
import { shortClientName } from '../../protocol/client-numbers.ts';
import type { Invocation } from '../../protocol/early-observer.ts';
import { formatOperation as formatOfProtocol } from '../../protocol/trace.ts';
import { formatCompletion, formatOperation } from '../../raft/trace.ts';
import { clipped, shown } from '../../values/show.ts';
import type {
  Action,
  EventNumber,
  RecordedMessage,
  RecordedOperation,
  RecordingHeader,
} from '../format/recording.ts';
import type { Moment } from './message-log.ts';

const MAX_LINE = 200;

type AnyOperation = ClientOperation | Invocation;

interface Asked {
  readonly operation: AnyOperation;
  readonly events: Set<EventNumber>;
  /** Positions in the history. */
  readonly invoked: number;
  returned: number | null;
  completedAt: number | null;
  /** The member last asked. */
  member: string;
}

export class EventNotes implements Observer {
  readonly actions = new Map<EventNumber, Action[]>();
  /** By event: a line that describes its input. */
  readonly inputs = new Map<EventNumber, string>();
  /** By event: the earlier events whose requests it answers. */
  readonly asked = new Map<EventNumber, EventNumber[]>();
  /** By event: the members that it took down. */
  readonly downed = new Map<EventNumber, string[]>();
  liveness: RecordingHeader['liveness'] = null;
  /** True after the last event. */
  isOver = false;
  protected readonly moment: Moment;
  readonly #operations = new Map<number, Asked>();
  #position = 0;

  constructor(moment: Moment) {
    this.moment = moment;
  }

  onFollowUp(of: EventNumber): void {
    if (of >= 0) this.follows(of);
  }

  onSilentStep(step: string): void {
    this.did({ type: 'step', member: null, line: `then the step ${step}`, step });
  }

  onEnd(): void {
    this.isOver = true;
  }

  onFault(fault: string, phase: 'inject' | 'heal', message: string): void {
    this.recordStatuses();
    this.input(phase === 'heal' ? `over: ${message}` : message);
    this.did({ type: 'fault', member: null, line: message, fault, phase });
  }

  /** Records the status of all members, which faults may have paused or resumed. */
  protected recordStatuses(): void {}

  // --- operations

  onInvoke(operation: AnyOperation): void {
    const { event } = this.moment;
    const line = clipped(lineOf(operation), MAX_LINE);
    const { id } = operation;
    const client = clientOf(operation);
    const asked = `${client} asks${line.slice(client.length)}`;
    this.input(asked);
    this.at(event).push({ type: 'invoke', member: null, line: `${line} invoked`, operation: id });

    const open = { returned: null, completedAt: null, member: '' };
    this.#operations.set(id, {
      operation,
      events: new Set([event]),
      invoked: this.#position,
      ...open,
    });
    this.#position += 1;
  }

  onComplete(operation: AnyOperation): void {
    const { id, outcome } = operation;
    const line = clipped(endOf(operation), MAX_LINE);
    this.did({ type: 'complete', member: null, line, operation: id });
    this.input(`${clientOf(operation)} ${outcome === 'ok' ? 'has its answer' : 'gives up'}`);
    const asked = this.#operations.get(id);
    if (asked === undefined) return;
    asked.events.add(this.moment.event);
    asked.completedAt = this.moment.now;
    if (outcome !== 'ok') return;
    asked.returned = this.#position;
    this.#position += 1;
  }

  /** Returns all operations. `messages` are all those of the run. */
  operations(messages: readonly RecordedMessage[]): RecordedOperation[] {
    for (const { type, to, facts, sentBy, deliveredAt } of messages) {
      const asked = this.#operations.get(facts.operation ?? 0);
      if (asked === undefined) continue;
      if (type === 'ClientRequest') {
        asked.events.add(sentBy);
        asked.member = to;
      }
      if (deliveredAt !== null) asked.events.add(deliveredAt);
    }
    return Array.from(this.#operations.values(), recorded);
  }

  // --- writing

  /** Describes the input of the current event. The first description wins. */
  protected input(line: string): void {
    const { event } = this.moment;
    if (!this.inputs.has(event)) this.inputs.set(event, line);
  }

  protected follows(event: EventNumber): void {
    const now = this.moment.event;
    const asked = this.asked.get(now) ?? [];
    this.asked.set(now, [...asked, event]);
  }

  downs(name: string): void {
    const downed = this.downed.get(this.moment.event) ?? [];
    this.downed.set(this.moment.event, [...downed, name]);
    this.did({ type: 'down', member: name, line: `${name} is down` });
  }

  did(action: Action): void {
    this.at(Math.max(0, this.moment.event)).push(action);
  }

  protected at(event: EventNumber): Action[] {
    if (!this.actions.has(event)) this.actions.set(event, []);
    return this.actions.get(event)!;
  }
}

const isOfRaft = (operation: AnyOperation): operation is ClientOperation =>
  'sessionId' in operation;

function clientOf({ client }: AnyOperation): string {
  return typeof client === 'string' ? shortClientName(client) : endpointName(CLIENT_BASE + client);
}

function lineOf(operation: AnyOperation): string {
  return isOfRaft(operation) ? formatOperation(operation) : formatOfProtocol(operation);
}

function endOf(operation: AnyOperation): string {
  if (isOfRaft(operation)) return formatCompletion(operation);
  const { outcome, output } = operation;
  const answer = outcome === 'ok' ? ` = ${shown(output, 100)}` : '';
  return `${lineOf(operation)} ${outcome}${answer}`;
}

function recorded({ operation, events, ...asked }: Asked): RecordedOperation {
  const { id, f, input, output, outcome, readOnly, invokedAt } = operation;
  const { invoked, returned, completedAt } = asked;
  const { mode, sessionId, sequence, member, index } = isOfRaft(operation)
    ? operation
    : { ...NO_SESSION, mode: readOnly ? 'read' : 'write' };
  return {
    id,
    client: clientOf(operation),
    f,
    input: input ?? null,
    output: outcome === 'ok' ? (output ?? null) : null,
    outcome,
    readOnly,
    mode,
    sessionId,
    sequence,
    invokedAt,
    completedAt,
    invoked,
    returned,
    events: [...events].sort((one, other) => one - other),
    member: member === 0 ? asked.member : endpointName(member),
    index,
  };
}

const NO_SESSION = { sessionId: 0, sequence: 0, member: 0, index: 0 } as const;
