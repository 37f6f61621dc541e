/**
 * Gets the clients of a cluster past a login. If drawn calls keep being rejected, the guide of the
 * search tries others on the committed rows, and learns from these trials as it does in a search.
 * So a seed depends on no earlier search, and replays alone.
 */
import type { Stream } from 'seedraft/sim';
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
} from '#machine';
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

/** The candidates for one call: while it is open whether the guide helps, and afterwards. */
const TRIALS = { first: 24, later: 4 };
/** The drawn calls have failed if operations that never succeeded were rejected so often. */
const MAX_REJECTIONS = 16;

export class GuidedCalls {
  /** The rows after the last committed entry. */
  latest: VersionedRows | null = null;
  readonly #application: TableApplication;
  readonly #progress: Progress;
  readonly #guide: Guide;
  readonly #known: Known;
  /** Most runs never need the guide, so it reads these only when it is asked. */
  readonly #unread: (readonly [Task, Outcome])[] = [];
  /** By operation: the number of rejections at which it is tried next. */
  readonly #nextTrial = new Map<string, number>();
  #isNeeded: boolean;

  constructor(application: TableApplication, { progress }: RunParts, stream: Stream) {
    this.#application = application;
    this.#progress = progress;
    this.#guide = new Guide(application, new Random(stream));
    this.#known = new Known(this.#guide.sources);
    this.#isNeeded = application.config.callers !== undefined;
  }

  /** A transaction has written rows. */
  follow(task: Task, outcome: Outcome): void {
    this.#unread.push([task, outcome]);
  }

  /** What `callers` of the config returns now, or null if it has none. */
  callers(): readonly unknown[] | null {
    if (this.#application.config.callers === undefined) return null;
    return this.latest === null ? [] : listedCallers(this.#application, this.latest);
  }

  /** Returns undefined if the call is to be drawn as usual. `isEarlier` tells its version. */
  callFor(f: string, isEarlier: boolean): CallStep | undefined {
    const { latest } = this;
    if (
      latest?.version.isEarlier !== isEarlier ||
      operationNamed(latest.version.spec, f) === undefined
    )
      return undefined;
    if (this.#isNeeded) return this.#try(f, TRIALS.later).call;
    const { accepted = 1, rejected = 0 } = this.#progress.countOf(f) ?? {};
    if (accepted > 0 || rejected < (this.#nextTrial.get(f) ?? 1)) return undefined;
    this.#nextTrial.set(f, 1.5 * rejected);
    const { call, isAccepted } = this.#try(f, TRIALS.first);
    const futile = [...this.#nextTrial.keys()]
      .map((one) => this.#progress.countOf(one)!)
      .filter((one) => one.accepted === 0);
    const isStuck = futile.reduce((sum, one) => sum + one.rejected, 0) >= MAX_REJECTIONS;
    // The way in may lead through a call that never fails, such as one that counts wrong codes.
    const isLockedOut = 2 * futile.length > latest.version.spec.commands.size;
    this.#isNeeded = isAccepted ? isStuck || this.#isBehindLogin(call) : isStuck && isLockedOut;
    return this.#isNeeded ? call : undefined;
  }

  /** Whether its caller is one that no client of this run could have, and that it needs. */
  #isBehindLogin(call: CallStep): boolean {
    const { drawnCallers } = this.#application;
    if (call.caller === undefined) return false;
    const { id } = callerOf(call.caller);
    return (
      !drawnCallers.some((one) => one.id === id) && !this.#accepts(call, drawnCallers[0]?.bytes, [])
    );
  }

  #try(f: string, trials: number): { call: CallStep; isAccepted: boolean } {
    for (const [task, outcome] of this.#unread.splice(0)) this.#read(task, outcome);
    const { version, time } = this.latest!;
    const listed = listedCallers(this.#application, this.latest!);
    const situation = { spec: version.spec, known: this.#known, time, callers: () => listed };
    for (let left = trials - 1; ; left -= 1) {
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

  /** A call that throws counts as accepted, so that a member meets it next. */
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
