/** Records what a report shows of the members of a user's protocol: status, state and disk. */

import type { SimProtocolMember } from '../../protocol/member.ts';
import type { Protocol, ProtocolInput } from '../../protocol/protocol.ts';
import { RarerChecks } from '../../protocol/rarer-checks.ts';
import type { Part } from '../../values/compare.ts';
import { isRecord } from '../../values/copy.ts';
import { isMostlyShared } from '../../values/shared-parts.ts';
import { shown } from '../../values/show.ts';
import type { ProtocolLog } from '../diagnosis/protocol-log.ts';
import type { Texts } from '../format/recording.ts';
import { userPatch } from '../format/user-state.ts';
import type { Moment } from './message-log.ts';
import type { StateLog } from './state-log.ts';

/** This field marks a state that is too large to be read at every step. */
const AS_OF = '(as of event)';

export class MemberStates {
  readonly #moment: Moment;
  readonly #states: StateLog;
  readonly #log: ProtocolLog;
  readonly #member: SimProtocolMember;
  readonly #leads: Protocol['leads'];
  readonly #records = new Map<string, string>();
  /** The text of each field of the state, with the copy of which it was made. */
  readonly #texts = new Map<string, { readonly copy: unknown; readonly text: string }>();
  /** For each type of message or other input. */
  readonly #roleChecks = new Map<string, RarerChecks>();
  /** What `state()` returned at the last check of the role. */
  #checkedState: unknown;
  #fields: Texts = {};
  #readAt = 0;

  constructor(
    moment: Moment,
    states: StateLog,
    log: ProtocolLog,
    member: SimProtocolMember,
    leads: Protocol['leads'],
  ) {
    this.#moment = moment;
    this.#states = states;
    this.#log = log;
    this.#member = member;
    this.#leads = leads;
  }

  /** Returns how the step has changed the state, as far as that is known. */
  onStep(input: ProtocolInput): readonly Part[] {
    const { event } = this.#moment;
    const { name: member } = this.#member;
    const isFollowed =
      input.type === 'Start' ||
      (!this.#log.unread.has(member) && this.#log.isFollowed(member, event));
    if (isFollowed) this.#read();
    else {
      if (this.#leads !== undefined) this.#checkRole(input);
      if (!(AS_OF in this.#fields))
        this.#showFields({ ...this.#fields, [AS_OF]: `#${this.#readAt}` });
    }
    this.noteStatus();
    return this.#log.note({ event, member, input, isFollowed });
  }

  /** Reads a state that has changed unseen, if that is due or `isLastChance`. */
  catchUp(isLastChance: boolean): void {
    const { name } = this.#member;
    if (!this.#log.unread.has(name)) return;
    if (isLastChance || this.#log.isDue(name, this.#moment.event)) this.#read();
  }

  noteStatus(): void {
    const { name, status } = this.#member;
    if (status === this.#states.known(name).status) return;
    this.#states.note(name, { status });
    // A crash loses the memory and keeps the disk.
    if (status === 'down') this.#showFields({});
  }

  /** Notes the durable records with these keys, or else all. */
  noteRecords(keys?: readonly string[]): void {
    const {
      name,
      disk: { records },
    } = this.#member;
    const changes: [string, string | null][] = [];
    for (const key of keys ?? new Set([...this.#records.keys(), ...records.keys()])) {
      const text = records.has(key) ? recordText(records.get(key)) : null;
      if (text !== (this.#records.get(key) ?? null)) changes.push([key, text]);
      if (text === null) this.#records.delete(key);
      else this.#records.set(key, text);
    }
    if (changes.length > 0) this.#states.noteOwn(name, { records: Object.fromEntries(changes) });
  }

  #read(): void {
    const { name, instance } = this.#member;
    const state = stateOf(instance!);
    this.#readAt = this.#moment.event;
    this.#log.read(this.#readAt, name, state);
    const [before, copy] = this.#log.states.get(name)!;
    const isShown = Object.keys(this.#fields).length > 0 && !(AS_OF in this.#fields);
    if (before === copy && isShown) return;

    this.#noteRole(state);
    const [fields, copies] = isRecord(copy)
      ? [state as object, copy]
      : [{ state }, { state: copy }];
    const written = Object.entries(fields).filter(([, value]) => value !== undefined);
    this.#showFields(
      Object.fromEntries(
        written.map(([key, value]) => [
          key,
          this.#textOf(key, value, (copies as Record<string, unknown>)[key]),
        ]),
      ),
    );
  }

  /**
   * A report lists the elections also while a state is too large to follow. But copying the large
   * parts at every step would take too long. So a `state()` that copies them is called less and less
   * often after inputs of a type that leaves the role as it is.
   */
  #checkRole(input: ProtocolInput): void {
    const type = input.type === 'Receive' ? `Receive ${input.message.type}` : input.type;
    const checks = this.#roleChecks.get(type) ?? new RarerChecks();
    this.#roleChecks.set(type, checks);
    if (!checks.isDue()) return;

    const state = stateOf(this.#member.instance!);
    if (this.#noteRole(state) || isMostlyShared(this.#checkedState, state)) checks.reset();
    this.#checkedState = state;
  }

  /** Returns whether the role has changed. */
  #noteRole(state: unknown): boolean {
    const { name } = this.#member;
    const role = isLeading(this.#leads, state) ? 'leader' : 'follower';
    const hasChanged = role !== this.#states.known(name).role;
    if (hasChanged) this.#states.note(name, { role });
    return hasChanged;
  }

  #textOf(field: string, value: unknown, copy: unknown): string {
    const known = this.#texts.get(field);
    if (known !== undefined && known.copy === copy) return known.text;
    const text = shown(value);
    this.#texts.set(field, { copy, text });
    return text;
  }

  #showFields(fields: Texts): void {
    const own = userPatch({ fields: this.#fields, records: {} }, { fields, records: {} });
    this.#fields = fields;
    if (own !== null) this.#states.noteOwn(this.#member.name, own);
  }
}

/** Caches formatted records, most of which never change. */
const texts = new WeakMap<object, string>();

function recordText(value: unknown): string {
  if (typeof value !== 'object' || value === null) return shown(value);
  const text = texts.get(value) ?? shown(value);
  texts.set(value, text);
  return text;
}

function isLeading(leads: Protocol['leads'], state: unknown): boolean {
  try {
    return leads?.(state) === true;
  } catch {
    return false;
  }
}

/** Returns the state, or the error if `state()` throws. The run itself reports that error. */
function stateOf(instance: NonNullable<SimProtocolMember['instance']>): unknown {
  try {
    return instance.state();
  } catch (thrown) {
    return { state: `state() threw ${String(thrown)}` };
  }
}
