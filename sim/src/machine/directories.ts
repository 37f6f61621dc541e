/** Gives temporary directories to the instances of a class that owns one, and closes them. */
import {
  BREACHES,
  isThenable,
  ownsDirectory,
  type StateMachine,
} from '../../../packages/replica/src/index.ts';
import {
  createTemporaryDirectory,
  removeTemporaryDirectory,
} from '../../../packages/store/src/index.ts';
import { UserMistake } from '../engine/stop-reason.ts';
import { builtinModule } from '../seal/host-objects.ts';
import { ownDirectories, withAmbient } from '../time/access.ts';
import { runUserCode } from './system.ts';

const OPEN = 'ownDirectory.open';
const ignore = (): void => {};

/** Those that are to be closed when `keepingOpen` returns, or null outside of it. */
let kept: Directories[] | null = null;

export class Directories {
  readonly #open = new Map<StateMachine, { directory: string; release: () => void }>();
  readonly #onCloseFailed: (thrown: unknown) => void;

  constructor(onCloseFailed: (thrown: unknown) => void = ignore) {
    this.#onCloseFailed = onCloseFailed;
  }

  /**
   * Throws UserMistake. `release` is called before the machine is closed. Both `open` and `close`
   * of the class get the real host, since a database may read the clock or load its addon in them.
   */
  open(machine: StateMachine, release = ignore): StateMachine {
    if (!ownsDirectory(machine)) return machine;
    withAmbient(() => {
      const directory = runUserCode('creating a directory in TMPDIR', createTemporaryDirectory);
      try {
        const opened: unknown = runUserCode(OPEN, () => machine.ownDirectory!.open(directory));
        if (isThenable(opened)) {
          opened.then(ignore, ignore);
          throw new UserMistake(BREACHES.promise(OPEN));
        }
      } catch (thrown) {
        removeTemporaryDirectory(directory);
        throw thrown;
      }
      this.#open.set(machine, { directory, release });
      // SQLite reports the real path of its file, and TMPDIR may be behind a link.
      const { realpathSync } = builtinModule('node:fs') as { realpathSync(path: string): string };
      ownDirectories.set(directory, realpathSync(directory));
    });
    return machine;
  }

  close(machine: StateMachine): void {
    const open = this.#open.get(machine);
    if (open === undefined) return;
    this.#open.delete(machine);
    ownDirectories.delete(open.directory);
    withAmbient(() => {
      for (const step of [open.release, () => machine.ownDirectory!.close()]) {
        try {
          const closed = step();
          if (isThenable(closed)) closed.then(ignore, ignore);
        } catch (thrown) {
          this.#onCloseFailed(thrown);
        }
      }
      removeTemporaryDirectory(open.directory);
    });
  }

  closeAll(): void {
    if (kept !== null) kept.push(this);
    else for (const machine of this.#open.keys()) this.close(machine);
  }
}

/** Lets `action` look at the machines of runs that have ended, and open further ones. */
export function keepingOpen<T>(action: (directories: Directories) => T): T {
  const outer = kept;
  const own = [new Directories()];
  kept = own;
  try {
    return action(own[0]!);
  } finally {
    kept = outer;
    for (const directories of own) directories.closeAll();
  }
}
