/**
 * Helps the clients of a simulated cluster past obstacles such as a login. If random calls keep
 * being rejected, the search's guide tries other calls on the committed rows, and learns from those
 * dry runs. It starts afresh in each run, so a seed can be replayed without any earlier search.
 */

import type { Stream } from '../../../../../sim/src/index.ts';
import {
  callerOf,
  decodeWritten,
  type EffectRow,
  encodeRequest,
  inputOf,
  type Outcome,
  type Request,
  type Task,
  tableOfRow,
} from '../../../../machine/src/index.ts';
import { listedCallers } from '../callers.ts';
import type { Progress } from '../progress.ts';
import { WatchedRows } from '../runner/rows.ts';
import type { CallStep } from '../runner/steps.ts';
import { Guide } from '../search/guide.ts';
import { Known } from '../search/known.ts';
import { Random } from '../search/random.ts';
import { operationNamed } from '../view.ts';
import type { RunParts, TableApplication } from './application.ts';
import { decodeRow } from './changes.ts';
import type { VersionedRows } from './version.ts';

/** How many candidates are tried per call: before and after the guide has proved necessary. */
const DRY_RUNS = { first: 24, later: 4 };
/** Random calls count as stuck after this many rejections of operations that never succeeded. */
const MAX_REJECTIONS = 16;

export class GuidedCalls {
  /** The rows after the last committed entry. */
  latest: VersionedRows | null = null;
  readonly #application: TableApplication;
  readonly #progress: Progress;
  readonly #guide: Guide;
  readonly #known: Known;
  /** Transactions are queued until the guide is first needed, which in most runs is never. */
  readonly #unread: (readonly [Task, Outcome])[] = [];
  /** For each operation, the rejection count at which the guide tries it next. */
  readonly #nextDryRun = new Map<string, number>();
  #isNeeded: boolean;

  constructor(application: TableApplication, { progress }: RunParts, stream: Stream) {
    this.#application = application;
    this.#progress = progress;
    this.#guide = new Guide(application, new Random(stream));
    this.#known = new Known(this.#guide.sources);
    this.#isNeeded = application.config.callers !== undefined;
  }

  /** Call this when a transaction has written rows. */
  follow(task: Task, outcome: Outcome): void {
    this.#unread.push([task, outcome]);
  }

  /** Evaluates the config's `callers` on the latest rows. Returns null if the config has none. */
  callers(): readonly unknown[] | null {
    if (this.#application.config.callers === undefined) return null;
    return this.latest === null ? [] : listedCallers(this.#application, this.latest);
  }

  /** Returns a guided call, or undefined for a random one. `isEarlier` selects the version. */
  callFor(f: string, isEarlier: boolean): CallStep | undefined {
    const { latest } = this;
    if (
      latest?.version.isEarlier !== isEarlier ||
      operationNamed(latest.version.spec, f) === undefined
    )
      return undefined;
    if (this.#isNeeded) return this.#try(f, DRY_RUNS.later).call;
    const { accepted = 1, rejected = 0 } = this.#progress.countOf(f) ?? {};
    if (accepted > 0 || rejected < (this.#nextDryRun.get(f) ?? 1)) return undefined;
    this.#nextDryRun.set(f, 1.5 * rejected);
    const { call, isAccepted } = this.#try(f, DRY_RUNS.first);
    const futile = [...this.#nextDryRun.keys()]
      .map((one) => this.#progress.countOf(one)!)
      .filter((one) => one.accepted === 0);
    const isStuck = futile.reduce((sum, one) => sum + one.rejected, 0) >= MAX_REJECTIONS;
    // The guide also takes over if most commands fail, since the login may never reject a call.
    const isLockedOut = 2 * futile.length > latest.version.spec.commands.size;
    this.#isNeeded = isAccepted ? isStuck || this.#isBehindLogin(call) : isStuck && isLockedOut;
    return this.#isNeeded ? call : undefined;
  }

  /** Whether the call succeeds only with a caller that no random client of this run could have. */
  #isBehindLogin(call: CallStep): boolean {
    const { drawnCallers } = this.#application;
    if (call.caller === undefined) return false;
    const { id } = callerOf(call.caller);
    return (
      !drawnCallers.some((one) => one.id === id) && !this.#accepts(call, drawnCallers[0]?.bytes, [])
    );
  }

  #try(f: string, dryRuns: number): { call: CallStep; isAccepted: boolean } {
    for (const [task, outcome] of this.#unread.splice(0)) this.#read(task, outcome);
    const { version, time } = this.latest!;
    const listed = listedCallers(this.#application, this.latest!);
    const situation = { spec: version.spec, known: this.#known, time, callers: () => listed };
    for (let left = dryRuns - 1; ; left -= 1) {
      const drawn = this.#guide.draw(f, situation);
      const [{ call }, names] = [drawn, [] as string[]];
      const isAccepted = this.#accepts(
        call,
        call.caller === undefined ? undefined : callerOf(call.caller).bytes,
        names,
      );
      this.#guide.learnLookups(drawn, names, this.#known, isAccepted);
      if (isAccepted || left === 0) return { call, isAccepted };
    }
  }

  /** A call that throws counts as accepted, so that it is sent and a member reports the error. */
  #accepts({ f, input }: CallStep, caller: Uint8Array | undefined, names: string[]): boolean {
    const { version, rows, time } = this.latest!;
    try {
      return !version.rejects(
        encodeRequest(f, input),
        caller,
        new WatchedRows(rows, (name) => names.push(name)),
        time,
      );
    } catch {
      return true;
    }
  }

  #read({ kind, name: f, subject, call: sent }: Task, { writes, returned }: Outcome): void {
    const caller = sent?.caller && decodeWritten(sent.caller);
    const call = kind === 'command' ? { f, input: inputOf(subject as Request), caller } : undefined;
    const actor = call && this.#guide.actorOf(call);
    if (call !== undefined) this.#known.addCall(call, returned, actor, true);
    for (const [name, bytes] of writes) {
      this.#known.write(name, bytes, f, actor);
      if (bytes === null || tableOfRow(name) !== '$effects') continue;
      const effect = decodeRow(bytes) as EffectRow;
      this.#known.addEffect({ name: effect.name, input: decodeWritten(effect.input) }, actor);
    }
  }
}
