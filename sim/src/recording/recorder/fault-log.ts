/**
 * Records faults from injection to end. A fault that took members down ends when all are up again.
 */
import type { Mutable } from '../../clients/client.ts';
import type { FaultFacts, MemberView, Observer } from '../../plan/observer.ts';
import type { FaultBar } from '../format/recording.ts';
import type { Moment } from './message-log.ts';

type Bar = Mutable<FaultBar>;

export class FaultLog implements Observer {
  readonly bars: Bar[] = [];
  readonly #moment: Moment;
  /** In a schedule a crash is a step, so no fault is reported for it. */
  readonly #isSchedule: boolean;
  /** The bars of planned faults, by the id of the fault. */
  readonly #byId = new Map<number, Bar>();
  /** Members that this event took down; the fault itself is reported after that. */
  #downed: { readonly event: number; readonly names: Set<string> } = {
    event: -1,
    names: new Set(),
  };
  readonly #down = new Map<Bar, Set<string>>();

  constructor(moment: Moment, isSchedule: boolean) {
    this.#moment = moment;
    this.#isSchedule = isSchedule;
  }

  onCrash({ name }: Pick<MemberView, 'name'>): void {
    const { event } = this.#moment;
    if (this.#downed.event !== event) this.#downed = { event, names: new Set() };
    this.#downed.names.add(name);
    if (this.#isSchedule) this.onFault('crash', 'inject', `${name} crashes`, { members: [name] });
  }

  onBoot({ name }: Pick<MemberView, 'name'>): void {
    this.#downed.names.delete(name);
    for (const [bar, down] of this.#down) {
      if (!down.delete(name) || down.size > 0) continue;
      this.#down.delete(bar);
      this.#end(bar);
    }
  }

  onFault(name: string, phase: 'inject' | 'heal', message: string, facts: FaultFacts = {}): void {
    const { event, now } = this.#moment;
    const { id, members = [], isPending, lasts } = facts;
    if (phase === 'heal') {
      const bar = id === undefined ? undefined : this.#byId.get(id);
      if (bar !== undefined) this.#end(bar);
      return;
    }

    const bar: Bar = {
      name,
      sentence: message,
      members,
      event,
      from: now,
      to: lasts === undefined || lasts === Infinity ? null : now + lasts,
      healedBy: null,
    };
    if (isPending) bar.isPending = true;
    this.bars.push(bar);
    if (id !== undefined) this.#byId.set(id, bar);

    const { event: when, names } = this.#downed;
    if (when === event && names.size > 0) this.#down.set(bar, new Set(names));
    if (lasts !== undefined || this.#down.has(bar)) bar.isLasting = true;
  }

  #end(bar: Bar): void {
    bar.to ??= this.#moment.now;
    bar.healedBy ??= this.#moment.event;
  }
}
