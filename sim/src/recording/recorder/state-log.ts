/** Changes in the visible state of members, event by event. */

import type { MemberState, StateChange, UserPatch } from '../format/recording.ts';
import { BEFORE_BOOT, changed } from '../format/state-at.ts';
import type { Moment } from './message-log.ts';

export type Change = { -readonly [K in keyof StateChange['set']]: StateChange['set'][K] };

export class StateLog {
  readonly changes: StateChange[] = [];
  readonly #moment: Moment;
  readonly #known = new Map<string, MemberState>();

  constructor(moment: Moment) {
    this.#moment = moment;
  }

  known(name: string): MemberState {
    return this.#known.get(name) ?? BEFORE_BOOT;
  }

  /** This leaves `known` as it is, whose update would copy all of a member's records. */
  noteOwn(member: string, own: UserPatch): void {
    this.changes.push({ event: Math.max(0, this.#moment.event), member, set: { own } });
  }

  note(member: string, set: Change): void {
    if (Object.keys(set).length === 0) return;
    const event = Math.max(0, this.#moment.event);
    this.#known.set(member, changed(this.known(member), set));
    this.changes.push({ event, member, set });
  }
}
