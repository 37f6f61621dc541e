/**
 * Decides how much work an entry gives to timers. Due timers run before an entry's commands, so a
 * backlog of them would make every command pay for a full portion. While one lasts, it is therefore
 * left to the entries without commands, and those yield to the effects that it emits.
 */
import { fieldsOf } from '../../operations.ts';

/** During a backlog: the parts of a full portion that one command waits for, and effects do. */
const SHARE = { ofCommand: 1 / 300, besideEffects: 1 / 10 };

export class TimerShare {
  /** Whether the last entry has left timers that are due. */
  isBehind = false;
  /** Whether effects have made progress since the last entry without commands. */
  #areEffectsMoving = false;

  /** Call this once for each entry, in their order. `full` is `Tuning.timerWork`. */
  workFor(commands: readonly unknown[], full: number): number {
    if (commands.length > 0) {
      this.#areEffectsMoving ||= commands.some((one) => fieldsOf(one).effect !== undefined);
      return this.isBehind ? full * Math.min(1, SHARE.ofCommand * commands.length) : full;
    }
    const yields = this.isBehind && this.#areEffectsMoving;
    this.#areEffectsMoving = false;
    return yields ? full * SHARE.besideEffects : full;
  }
}
