/** Drives a member with tables as a cluster of one would, for the runs without a cluster. */
import type { StateMachine } from 'seedraft/replica';
import { FIRST_DATE, type MachineHost, type SoloMachine } from '#simulator';
import type { TableMember } from './member.ts';

const MAX_BYTES = 4 << 20;
/** Before one operation. Timers and effects that are further behind go on before the next. */
const MAX_TICKS = 10;
const MAX_EFFECT_STEPS = 1000;

export function alone(machine: StateMachine): SoloMachine {
  const member = machine as TableMember;
  const { evaluation } = member;
  const { effects } = evaluation;
  const timers: { readonly at: number; readonly action: () => void }[] = [];
  let now = 0;
  const host = {
    name: 'the member',
    isUp: true as boolean,
    after(milliseconds, action) {
      const at = now + milliseconds;
      timers.splice(timers.findLastIndex((one) => one.at <= at) + 1, 0, { at, action });
    },
    propose: (command, done): void => host.after(0, () => done(commit([command]))),
    wake() {},
    note() {},
    votersHeard: () => [],
  } satisfies MachineHost;
  member.connect(host);

  function commit(commands: readonly unknown[]): unknown {
    const context = { date: FIRST_DATE + now, maxBytes: MAX_BYTES, isFull: false };
    const [entry] = evaluation.evaluate([commands], context).entries;
    evaluation.write(entry!.change, evaluation.head().index + 1);
    evaluation.settle();
    return entry!.results[0];
  }

  function runEffects(until: number): void {
    // Like a leader, it runs none before the switch to its version.
    if (evaluation.head().version !== member.spec.version) return;
    now = Math.max(now, evaluation.head().date - FIRST_DATE);
    for (let n = 0; n < MAX_EFFECT_STEPS; n += 1) {
      const timerAt = timers[0]?.at ?? Infinity;
      const next = Math.min(timerAt, effects.dueAt() - FIRST_DATE);
      if (next > until || next === Infinity) return;
      now = Math.max(now, next);
      if (timerAt <= now) timers.shift()!.action();
      else effects.start(FIRST_DATE + now);
    }
  }

  return {
    evaluation,
    onTime(time) {
      runEffects(time);
      now = time;
      while (evaluation.dryRun()?.hasWork) evaluation.dryRun()!.step(MAX_BYTES);
      commit([]);
      for (let n = 1; n < MAX_TICKS && evaluation.dueAt() <= FIRST_DATE + time; n += 1) commit([]);
    },
    apply: (command) => commit([command]),
    query: (query, context) => member.query(query, context),
    finishEffects() {
      if (effects.status().waiting === 0) return;
      // A cluster may be down for longer than any timeout, so some results come after far timers.
      runEffects(now + 1000);
      const wait = member.untilFarDeadline();
      if (wait > 0 && wait < Infinity) now += Math.ceil(wait);
      runEffects(Infinity);
    },
    snapshot() {
      // Another member goes on from it.
      host.isUp = false;
      return member.snapshot();
    },
    restore: (chunks) => member.restore(chunks),
  };
}
