/**
 * The rows of a timer that never return, or that end their member's process, and the check
 * S33.rows. A member cannot know such a row before it has tried it, so the first tries are free.
 */
import {
  BrokenRule,
  type HandlerFault,
  type HandlerTime,
  msg,
} from '../../../../../sim/src/index.ts';
import type { EntryWithSteps, Task } from '../../../../machine/src/index.ts';
import type { Work } from '../../../../replica/src/index.ts';

const MAX_ROWS = { 'slow-row': [1, 8], 'fatal-row': [1, 1] } as const;
/** The shares of a core that a member may get. */
const CPU_SHARES = [1, 0.3];
const FREE_TRIES = 2;
const MAX_SHARE_OF_TIME = 1 / 4;
/** A row may end the process of one member only once within this many ms. */
const MIN_UPTIME = 30_000;

type RowKind = keyof typeof MAX_ROWS;

export const isAboutRows = ({ kind }: Pick<HandlerFault, 'kind'>): boolean =>
  Object.hasOwn(MAX_ROWS, kind);

const nameOf = ({ name, item }: Pick<Task, 'name' | 'item'>): string => `${name} ${item}`;

/** A bad row is bad on every member, and in each of its processes. */
export class BadRows {
  cpuShare = 1;
  readonly #isBad = new Map<string, boolean>();
  /** How many further rows may become bad. */
  #left: number | undefined;
  readonly #ends: { readonly member: string; readonly work: Work; readonly at: number }[] = [];

  has(task: Task): boolean {
    return task.row !== undefined && this.#isBad.get(nameOf(task)) === true;
  }

  checkSoundRows(member: string, { steps }: EntryWithSteps): void {
    if (this.#left === undefined) return;
    for (const { task, outcome } of steps) {
      const failure = outcome?.failure;
      const waits = failure?.kind === 'postponed' && failure.thrown.delay > 0;
      if (waits && (task.kind === 'timer' || task.kind === 'deadline') && !this.has(task))
        throw new BrokenRule(
          'S33.rows',
          msg`${{ name: member }} holds back a sound row of the timer ${task.name}`,
        );
    }
  }

  /** Draws the answer when a row first runs. */
  isBad(task: Task, { kind, share }: HandlerFault, { random }: HandlerTime): boolean {
    if (task.row === undefined) return false;
    if (this.#left === undefined) {
      this.#left = MAX_ROWS[kind as RowKind][random.between(0, 1)]!;
      this.cpuShare = CPU_SHARES[random.between(0, 1)]!;
    }
    return this.#isBad.getOrInsertComputed(
      nameOf(task),
      () => random.chance(share) && this.#left!-- > 0,
    );
  }

  /** What a real member reads from its directory when it starts. */
  endsOf(member: string): Work[] {
    return this.#ends.filter((end) => end.member === member).map(({ work }) => work);
  }

  noteEnd(member: string, { kind, name, item }: Task, at: number): void {
    const last = this.#ends.findLast((end) => end.member === member);
    if (last !== undefined && at - last.at < MIN_UPTIME)
      throw new BrokenRule(
        'S33.rows',
        msg`a row of the timer ${name} ends the process of ${{ name: member }} again after ${Math.round(at - last.at)} ms`,
      );
    this.#ends.push({ member, work: { kind, name, item: item! }, at });
  }
}

/** What the bad rows cost one process of a member. */
export class Losses {
  readonly #member: string;
  readonly #time: HandlerTime;
  readonly #rows: BadRows;
  readonly #tries = new Map<string, number>();
  #since: number | undefined;
  #lost = 0;
  #hasEnded = false;

  constructor(member: string, time: HandlerTime, rows: BadRows) {
    this.#member = member;
    this.#time = time;
    this.#rows = rows;
  }

  /** A bad row has run for these ms. Returns the share of them that it has spent on the CPU. */
  note(task: Task, fault: HandlerFault, milliseconds: number): number {
    const now = this.#time.now();
    if (fault.kind === 'fatal-row') {
      // The process ends only after this step, and until then the row must not count as failed.
      if (!this.#hasEnded) this.#rows.noteEnd(this.#member, task, now);
      this.#hasEnded = true;
      fault.endProcess(this.#member);
      return 0;
    }

    const tries = (this.#tries.get(nameOf(task)) ?? 0) + 1;
    this.#tries.set(nameOf(task), tries);
    this.#since ??= now;
    if (this.#lost > MAX_SHARE_OF_TIME * (now - this.#since) + milliseconds)
      throw new BrokenRule(
        'S33.rows',
        msg`${{ name: this.#member }} has spent ${Math.round(this.#lost)} of the last ${Math.round(now - this.#since)} ms on bad rows that it had tried before`,
      );
    if (tries > FREE_TRIES) this.#lost += milliseconds;
    return this.#rows.cpuShare;
  }
}
