/**
 * Calls the user's state machine: loads the rows that a call needs, notes what is running, and
 * turns an exception or a promise into a MachineError.
 */
import type { Index } from '../../../core/src/index.ts';
import { isThenable, isUsersClass } from '../contract/classes.ts';
import { type CheckedInput, checkInput, type InputKind } from '../contract/input-schemas.ts';
import type { ApplyContext, Definition, StateMachine, Tracer } from '../contract/ports.ts';
import { MachineError, MemberStopped } from '../contract/stopped.ts';
import type { StateOnDisk } from '../rows/state-on-disk.ts';
import type { ClusterTime } from '../sessions/cluster-time.ts';
import { detached } from './detached.ts';

/** The result of a command that waits for its rows. */
export const WAITS = Symbol('waits for rows');

export class MachineCalls {
  /** The command or query being run. It stays after an exception. */
  runningOperation: unknown;
  /** Whether the latest query of a user's machine has read the time. */
  hasReadTime = false;
  /**
   * Whether the cluster has reached `ISOLATION_LEVEL`. Below it, the results of a class's commands
   * are not copied, because an old log must leave the same results in the sessions as it did.
   */
  isIsolated = false;
  readonly #machine: StateMachine;
  readonly #isUsersClass: boolean;
  readonly #definition: Definition | undefined;
  readonly #time: ClusterTime;
  readonly #disk: StateOnDisk | null;
  readonly #tracer: Tracer | undefined;

  constructor(
    machine: StateMachine,
    time: ClusterTime,
    disk: StateOnDisk | null,
    tracer: Tracer | undefined,
  ) {
    this.#machine = machine;
    this.#isUsersClass = isUsersClass(machine);
    this.#definition = machine.definedMachine;
    this.#time = time;
    this.#disk = disk;
    this.#tracer = tracer;
  }

  /** The operation is undefined for the timers of an entry. */
  begin(operation: unknown): void {
    this.runningOperation = operation;
    this.#tracer?.onMachineCall?.(true);
  }

  end(): void {
    this.runningOperation = undefined;
    this.#tracer?.onMachineCall?.(false);
  }

  /** Returns what the entry of a definition's command is to record about it. */
  validate(command: unknown, whoLacks: (name: string) => string | null): unknown {
    this.begin(command);
    const validation = this.#definition!.validate(command, whoLacks);
    this.end();
    return validation;
  }

  /** Whether the machine is a class that declares schemas. */
  get checksInputs(): boolean {
    return this.#machine.inputSchemas !== undefined;
  }

  checkInput(kind: InputKind, input: unknown): CheckedInput {
    return checkInput(this.#machine, kind, input);
  }

  /** Returns WAITS if its rows are being loaded. */
  apply(command: unknown, context: ApplyContext, validation: unknown): unknown {
    let result: unknown;
    try {
      if (!this.hasRowsFor(command)) return WAITS;
      this.begin(command);
      result =
        this.#definition === undefined
          ? this.#machine.apply(command, context)
          : this.#definition.apply(command, context, validation);
      if (this.#isUsersClass && this.isIsolated) result = detached(result);
      this.#disk?.rows.unload();
    } catch (thrown) {
      if (thrown instanceof MachineError || thrown instanceof MemberStopped) throw thrown;
      throw new MachineError(context.index, `apply threw ${describe(thrown)}`, { cause: thrown });
    }
    if (isThenable(result)) throw new MachineError(context.index, PROMISE);
    return result === undefined ? null : result;
  }

  /** Returns false if it waits for rows. */
  onTime(time: number, index: Index): boolean {
    if (this.#disk === null) {
      this.#machine.onTime?.(time, index);
      return true;
    }
    while ((this.#machine.nextDeadline?.() ?? Infinity) <= time) {
      if (!this.hasRowsFor(undefined)) return false;
      this.#machine.onTime?.(time, index);
      this.#disk.rows.unload();
    }
    return true;
  }

  /**
   * Runs a query. Throws MachineError if the state machine returns a promise. Other errors of the
   * state machine are passed on. On disk, `hasRowsFor` must have returned true.
   */
  query(query: unknown, index: Index): unknown {
    this.begin(query);
    this.hasReadTime = false;
    try {
      const value = this.#machine.query(query, this.#queryContext(index));
      if (isThenable(value)) throw new MachineError(0, PROMISE);
      return (this.#isUsersClass ? detached(value) : value) ?? null;
    } finally {
      this.end();
      this.#disk?.rows.unload();
    }
  }

  #queryContext(index: Index): { readonly index: Index; readonly time: number } {
    if (this.#machine.isKeyValueStore) return { index, time: this.#time.now };
    const readTime = (): number => {
      this.hasReadTime = true;
      return this.#time.now;
    };
    return {
      index,
      get time(): number {
        return readTime();
      },
    };
  }

  /**
   * Whether the rows that this operation reads are loaded. If not, starts loading them, and the
   * caller asks again when they have arrived.
   */
  hasRowsFor(operation: unknown): boolean {
    if (this.#disk === null || this.#disk.rows.hasLoaded()) return true;
    const ranges = this.#machine.disk!.ranges(operation, this.#time.now);
    if (ranges.length === 0) return true;
    this.#disk.rows.load(ranges);
    return false;
  }
}

const PROMISE =
  'the state machine returned a promise: apply and query must be synchronous, or members would diverge';

export function describe(thrown: unknown): string {
  return thrown instanceof Error ? `${thrown.name}: ${thrown.message}` : String(thrown);
}
