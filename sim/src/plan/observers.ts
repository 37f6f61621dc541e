/**
 * The observers of a run, grouped by the methods that they implement, so that an event without
 * observers costs one empty loop. For every method, they are called in the order in which they were
 * given.
 */
import type { Text } from '../violations/text.ts';
import type { FaultFacts, Observer } from './observer.ts';

type Hook = keyof Observer;
type Watching<H extends Hook> = Observer & Required<Pick<Observer, H>>;

export class Observers {
  readonly boot: readonly Watching<'onBoot'>[];
  readonly crash: readonly Watching<'onCrash'>[];
  readonly wipe: readonly Watching<'onWipe'>[];
  readonly diskFault: readonly Watching<'onDiskFault'>[];
  readonly step: readonly Watching<'onStep'>[];
  readonly durable: readonly Watching<'onDurable'>[];
  readonly sealed: readonly Watching<'onSealed'>[];
  readonly requests: readonly Watching<'onRequests'>[];
  readonly order: readonly Watching<'onOrder'>[];
  readonly apply: readonly Watching<'onApply'>[];
  readonly restore: readonly Watching<'onRestore'>[];
  readonly reset: readonly Watching<'onReset'>[];
  /** @internal */
  readonly query: readonly Watching<'onQuery'>[];
  readonly read: readonly Watching<'onRead'>[];
  readonly session: readonly Watching<'onSession'>[];
  /** @internal */
  readonly effect: readonly Watching<'onEffect'>[];
  readonly invoke: readonly Watching<'onInvoke'>[];
  readonly complete: readonly Watching<'onComplete'>[];
  readonly fault: readonly Watching<'onFault'>[];
  readonly silentStep: readonly Watching<'onSilentStep'>[];
  readonly followUp: readonly Watching<'onFollowUp'>[];
  readonly liveness: readonly Watching<'onLiveness'>[];
  readonly end: readonly Watching<'onEnd'>[];

  constructor(all: readonly Observer[]) {
    const watching = <H extends Hook>(hook: H): Watching<H>[] =>
      all.filter((observer): observer is Watching<H> => observer[hook] !== undefined);
    this.boot = watching('onBoot');
    this.crash = watching('onCrash');
    this.wipe = watching('onWipe');
    this.diskFault = watching('onDiskFault');
    this.step = watching('onStep');
    this.durable = watching('onDurable');
    this.sealed = watching('onSealed');
    this.requests = watching('onRequests');
    this.order = watching('onOrder');
    this.apply = watching('onApply');
    this.restore = watching('onRestore');
    this.reset = watching('onReset');
    this.query = watching('onQuery');
    this.read = watching('onRead');
    this.session = watching('onSession');
    this.effect = watching('onEffect');
    this.invoke = watching('onInvoke');
    this.complete = watching('onComplete');
    this.fault = watching('onFault');
    this.silentStep = watching('onSilentStep');
    this.followUp = watching('onFollowUp');
    this.liveness = watching('onLiveness');
    this.end = watching('onEnd');
  }

  /** Calls `onFault`. The members that a `Text` mentions are added to the facts. */
  reportFault(
    fault: string,
    phase: 'inject' | 'heal',
    message: string | Text,
    facts: FaultFacts = {},
  ): void {
    if (this.fault.length === 0) return;
    const all =
      typeof message === 'string' ? facts : { members: message.subject.members, ...facts };
    for (const observer of this.fault) observer.onFault(fault, phase, String(message), all);
  }
}
