/** A state machine that a tool runs, with the guards of a member and a temporary directory. */
import { GuardedClass } from '../../node/src/index.ts';
import { isUsersClass, ownsDirectory, type StateMachine } from '../../replica/src/index.ts';
import { createTemporaryDirectory, removeTemporaryDirectory } from '../../store/src/index.ts';

export class TemporaryMachine {
  readonly machine: StateMachine;
  #directory: string | null = null;

  /** `machine` must be new. */
  constructor(machine: StateMachine) {
    this.machine = isUsersClass(machine) ? new GuardedClass(machine) : machine;
  }

  open(): void {
    if (!(this.machine instanceof GuardedClass && ownsDirectory(this.machine))) return;
    this.#directory = createTemporaryDirectory();
    this.machine.open(this.#directory);
  }

  async close(): Promise<void> {
    if (this.#directory === null) return;
    await (this.machine as GuardedClass).close();
    removeTemporaryDirectory(this.#directory);
  }
}
