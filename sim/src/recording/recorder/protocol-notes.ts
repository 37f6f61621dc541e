/**
 * The actions of a user's protocol, event by event: starts, crashes, answers and writes. A crash
 * keeps a pending write, drops it, or leaves a part of it, so the disk is checked after each crash.
 */

import { encode } from '../../../../packages/codec/src/index.ts';
import type { Mutable } from '../../clients/client.ts';
import { logLine } from '../../engine/log-lines.ts';
import type { MemberView } from '../../plan/observer.ts';
import { reasonOf } from '../../protocol/describe-event.ts';
import type { ProtocolObserver } from '../../protocol/early-observer.ts';
import type { SimProtocolMember } from '../../protocol/member.ts';
import type { ProtocolEffects, ProtocolInput } from '../../protocol/protocol.ts';
import { formatInput } from '../../protocol/trace.ts';
import type { ProtocolWorld } from '../../protocol/world.ts';
import { clipped, shown } from '../../values/show.ts';
import type { ProtocolLog } from '../diagnosis/protocol-log.ts';
import { changesText } from '../diagnosis/text.ts';
import type { Action, EventNumber } from '../format/recording.ts';
import { EventNotes } from './event-notes.ts';
import type { FaultLog } from './fault-log.ts';
import type { Moment } from './message-log.ts';
import { MemberStates } from './protocol-state.ts';
import type { StateLog } from './state-log.ts';

type Writing = Mutable<Extract<Action, { type: 'write' }>>;

interface PendingWrite {
  readonly event: EventNumber;
  readonly action: Writing;
  readonly records: Readonly<Record<string, unknown>>;
}

export class ProtocolNotes extends EventNotes {
  readonly observer: ProtocolObserver = {
    // The event of a message is described by that message.
    onInput: (name, input) =>
      input.type !== 'Receive' && this.input(clipped(`${name} ${formatInput(input)}`, 200)),
    onStep: (name, input, effects) => this.#stepped(name, input, effects),
    onInvoke: (operation) => this.onInvoke(operation),
    onComplete: (operation) => this.onComplete(operation),
    onLog: (member, values) =>
      this.did({
        type: 'log',
        member: this.#states.has(member) ? member : null,
        line: `${member} logs: ${logLine(values)}`,
      }),
    onReached: (member, moment) =>
      this.did({ type: 'moment', member, line: `${member} reaches "${moment}"` }),
    onChecked: (event) => {
      if (event.type === 'crash') this.#settle(event.member);
      this.#catchUp(false);
    },
  };
  readonly #states: ReadonlyMap<string, MemberStates>;
  readonly #world: ProtocolWorld;
  readonly #faults: FaultLog;
  /** By member: its pending writes, in order. */
  readonly #writes = new Map<string, PendingWrite[]>();
  /** By request: its operation. */
  readonly #requests = new Map<number, number>();

  constructor(
    moment: Moment,
    states: StateLog,
    world: ProtocolWorld,
    faults: FaultLog,
    log: ProtocolLog,
  ) {
    super(moment);
    const { members, protocol } = world;
    this.#states = new Map(
      members.map((one) => [one.name, new MemberStates(moment, states, log, one, protocol.leads)]),
    );
    this.#world = world;
    this.#faults = faults;
  }

  #member(name: string): SimProtocolMember {
    return this.#world.members[this.#world.names.indexOf(name)]!;
  }

  /** Reads the states that have changed unseen. */
  #catchUp(isLastChance: boolean): void {
    for (const states of this.#states.values()) states.catchUp(isLastChance);
  }

  protected override recordStatuses(): void {
    for (const states of this.#states.values()) states.noteStatus();
  }

  override onEnd(): void {
    super.onEnd();
    this.#catchUp(true);
  }

  #stepped(name: string, input: ProtocolInput, effects: ProtocolEffects): void {
    const member = this.#member(name);
    const states = this.#states.get(name)!;
    if (input.type === 'Start') {
      this.#faults.onBoot(member);
      states.noteRecords();
      this.did({ type: 'start', member: name, line: `${name} starts from its disk` });
    } else if (input.type === 'Request') {
      this.#requests.set(input.request.id, input.request.operation);
    } else if (input.type === 'Persisted') this.#durable(name);
    else if (input.type === 'Receive' && input.from === name) {
      const line = `${name} receives from itself ${shown(input.message, 200)}`;
      this.did({ type: 'log', member: name, line });
    }

    const { persist, replies = [] } = effects;
    if (persist !== undefined) this.#writing(name, persist.records);
    for (const reply of replies) {
      const operation = this.#requests.get(reply.request) ?? 0;
      const what = 'output' in reply ? shown(reply.output, 100) : reasonOf(reply);
      const line = `${name} answers operation ${operation}: ${what}`;
      this.did({ type: 'answer', member: name, line, operation });
    }

    const changes = changesText('', states.onStep(input));
    if (changes !== '')
      this.did({ type: 'change', member: name, line: `${name}: ${changes}`, changes });
  }

  #writing(member: string, records: PendingWrite['records']): void {
    const line = `${member} begins to write ${shown(records, 200)}`;
    const action: Writing = { type: 'write', member, line, fate: null };
    this.did(action);
    const writes = this.#writes.get(member) ?? [];
    writes.push({ event: this.moment.event, action, records });
    this.#writes.set(member, writes);
  }

  /** Marks the oldest pending write as durable. */
  #durable(member: string): void {
    const first = this.#writes.get(member)?.shift();
    if (first === undefined) return;
    first.action.fate = 'durable';
    this.follows(first.event);
    this.#states.get(member)!.noteRecords(Object.keys(first.records));
  }

  onCrash({ name }: MemberView): void {
    this.#states.get(name)!.catchUp(true);
    this.downs(name);
  }

  /** Finds out what became of pending writes, after the crash was applied to the disk. */
  #settle(name: string): void {
    const member = this.#member(name);
    for (const { action, records } of this.#writes.get(name) ?? []) {
      const keys = Object.keys(records);
      const there = keys.filter((key) => isWritten(records[key], member.disk.records.get(key)));
      action.fate = there.length === 0 ? 'undone' : there.length < keys.length ? 'torn' : 'kept';
    }
    this.#writes.delete(name);
    this.#states.get(name)!.noteStatus();
    this.#states.get(name)!.noteRecords();
  }
}

function isWritten(wanted: unknown, found: unknown): boolean {
  if (wanted === null) return found === undefined;
  if (found === undefined) return false;
  const [one, other] = [encode(wanted), encode(found)];
  return one.length === other.length && one.every((byte, n) => byte === other[n]);
}
