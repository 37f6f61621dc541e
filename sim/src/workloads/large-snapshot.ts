/**
 * Tests the snapshot of a class on a large state. A simulated cluster has few keys, so the code that
 * writes and reads a second chunk would never run. One instance therefore gets the workload's
 * commands with ever new keys. More commands run between the chunks of its snapshot, and a second
 * instance must restore exactly the state from which that snapshot began.
 */
import { decodeOrThrow, encode } from '../../../packages/codec/src/index.ts';
import { withContractChecks } from '../machine/checked-class.ts';
import { withHandlerLogs } from '../machine/handler-logs.ts';
import { HostUses } from '../machine/host-uses.ts';
import type { SampledMachine, UserClient, UserOperation, UserSystem } from '../machine/system.ts';
import type { WorkloadPlan } from '../plan/plan.ts';
import { Randomness } from '../time/random.ts';
import { shown } from '../values/show.ts';
import { BrokenMachine } from '../violations/machine.ts';
import { Text } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import { execute } from './direct-calls.ts';
import { WorkloadDraw } from './user-workload.ts';

/** The state grows until its snapshot has `ENOUGH_CHUNKS`, or the workload has made `MAX_OPERATIONS`. */
const MAX_OPERATIONS = 6400;
const FIRST_OPERATIONS = 50;
const ENOUGH_CHUNKS = 8;
const BETWEEN_CHUNKS = 8;
const COMPARED_OPERATIONS = 200;
const CLIENTS = 3;

interface Outcome {
  /** How many chunks the snapshot had while no command ran. */
  readonly chunks: number;
  readonly error: BrokenMachine | null;
}

/** The test has its own seed, so all runs of a process share one outcome. */
const outcomes = new WeakMap<UserSystem['machine'], WeakMap<UserSystem['workload'], Outcome>>();

/** Returns the number of chunks. Throws a violation of S22 if the snapshot is wrong. */
export function checkLargeSnapshot(system: UserSystem): number {
  const byWorkload = outcomes.get(system.machine) ?? new WeakMap<UserSystem['workload'], Outcome>();
  outcomes.set(system.machine, byWorkload);
  if (!byWorkload.has(system.workload))
    byWorkload.set(
      system.workload,
      withHandlerLogs(undefined, () => outcomeOf(system)),
    );
  const { chunks, error } = byWorkload.get(system.workload)!;
  if (error === null) return chunks;
  const text = new Text(`in a test of a large state, without a cluster, ${error.message}`);
  throw Object.assign(new Violation('S22.error', text), { cause: error });
}

function outcomeOf(system: UserSystem): Outcome {
  const classes = withContractChecks(system.machine, new HostUses());
  let chunks = 0;
  try {
    const test = new LargeSnapshot(system, classes.create);
    chunks = test.grow();
    test.restoreAndCompare(chunks);
    return { chunks, error: null };
  } catch (thrown) {
    if (thrown instanceof UnfitWorkload) return { chunks: 0, error: null };
    if (thrown instanceof BrokenMachine) return { chunks, error: thrown };
    throw thrown;
  } finally {
    classes.close();
  }
}

/** The workload cannot handle this many keys, which says nothing about the class. */
class UnfitWorkload extends Error {}

function ofWorkload<T>(action: () => T): T {
  try {
    return action();
  } catch {
    throw new UnfitWorkload();
  }
}

class GrowingDraw extends WorkloadDraw {
  /** Shared by all clients. While the state grows, nine of ten keys are new. */
  keys = { count: 1, areGrowing: true };

  override key(): string {
    const { keys } = this;
    return `k${keys.areGrowing && this.chance(0.9) ? keys.count++ : this.integer(0, keys.count - 1)}`;
  }
}

/** An operation with its position, which is both its log index and its time in ms. */
interface Step {
  readonly operation: UserOperation;
  readonly position: number;
  readonly answer: unknown;
}

class LargeSnapshot {
  readonly #system: UserSystem;
  readonly #create: () => SampledMachine;
  readonly #original: SampledMachine;
  readonly #keys = { count: 1, areGrowing: true };
  readonly #clients: { readonly client: UserClient; readonly draw: GrowingDraw }[] = [];
  #position = 0;

  constructor(system: UserSystem, create: () => SampledMachine) {
    this.#system = system;
    this.#create = create;
    this.#original = create();
  }

  grow(): number {
    for (let size = FIRST_OPERATIONS; ; size *= 2) {
      while (this.#position < size) this.#next();
      const { length } = this.#snapshot(() => {});
      if (length >= ENOUGH_CHUNKS || size >= MAX_OPERATIONS) return length;
    }
  }

  restoreAndCompare(count: number): void {
    const what = `a snapshot with ${count === 1 ? 'one chunk' : `${count} chunks`}, after ${this.#position} operations`;
    this.#keys.areGrowing = false;
    this.#compare(
      0,
      `restore() of ${what} has not rebuilt the state. Every row must be in a chunk, and restore() must keep the rows of all chunks`,
    );
    this.#compare(
      BETWEEN_CHUNKS,
      `${what} has changed while commands ran between its chunks. All chunks must show the state in which snapshot() was called, so copy the rows first`,
    );
  }

  #compare(betweenChunks: number, problem: string): void {
    const fail = (difference: string): never => {
      const finding = { problem: `${problem} (${difference})`, operation: 'restore()' };
      throw new BrokenMachine(0, finding.problem, finding);
    };
    const { hi, lo } = this.#original.stateDigest();
    const steps: Step[] = [];
    const chunks = this.#snapshot((count) => {
      for (let done = 0; done < betweenChunks && count <= ENOUGH_CHUNKS; done += 1) {
        this.#keys.areGrowing = done % 2 === 1;
        steps.push(this.#next());
      }
      this.#keys.areGrowing = false;
    });
    const restored = this.#create();
    const restoring = restored.restore(chunks.map((chunk) => decodeOrThrow(chunk))) as
      | Iterator<unknown>
      | undefined;
    while (restoring?.next().done === false);
    const digest = restored.stateDigest();

    // Equal digests prove little if the snapshot omits rows, or carries the digest.
    for (let done = 0; done < COMPARED_OPERATIONS; done += 1) steps.push(this.#next());
    for (const { operation, position, answer } of steps) {
      const other = execute(restored, operation, position);
      if (encode(other ?? null).join() === encode(answer ?? null).join()) continue;
      const call = shown(operation.command ?? operation.query, 100);
      fail(`${call} returns ${shown(other, 100)} instead of ${shown(answer, 100)}`);
    }
    if (digest.hi !== hi || digest.lo !== lo) fail('the restored state has a different digest');
  }

  /** Encodes each chunk at once, as a member does. */
  #snapshot(afterChunk: (count: number) => void): Uint8Array[] {
    const chunks: Uint8Array[] = [];
    const source = this.#original.snapshot();
    for (let chunk = source.next(); !chunk.done; chunk = source.next())
      afterChunk(chunks.push(encode(chunk.value)));
    return chunks;
  }

  /** Runs the workload's next operation on the original. */
  #next(): Step {
    this.#position += 1;
    const position = this.#position;
    const { client, draw } = ofWorkload(() => this.#client(position % CLIENTS));
    draw.id = position;
    const operation = ofWorkload(() => client.next(draw));
    ofWorkload(() => encode(operation.query ?? operation.command));
    const answer = execute(this.#original, operation, position);
    const { f, input = operation.query ?? operation.command } = operation;
    ofWorkload(() =>
      client.learn?.({ f, input }, operation.output ? operation.output(answer) : answer),
    );
    return { operation, position, answer };
  }

  #client(number: number): { readonly client: UserClient; readonly draw: GrowingDraw } {
    if (this.#clients[number] === undefined) {
      const stream = new Randomness([0, 0, 0, 0]).stream('client.own', number);
      const draw = new GrowingDraw(stream, number, {} as WorkloadPlan);
      draw.keys = this.#keys;
      this.#clients[number] = { client: this.#system.workload(number), draw };
    }
    return this.#clients[number];
  }
}
