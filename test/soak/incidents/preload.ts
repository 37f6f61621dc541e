/** Loaded into a member with `--import`. SIGUSR2 begins the fault that INCIDENT names. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ClassicLevel } from 'classic-level';

const BLOCKED_MS = 3000;
const WRITE_MS = 900;

function blockLoop(): void {
  for (const end = performance.now() + BLOCKED_MS; performance.now() < end;);
}

function slowDisk(): void {
  const { prototype } = ClassicLevel;
  const batch = prototype.batch as () => { write(options: object): Promise<void> };
  Object.assign(prototype, {
    batch(this: unknown) {
      const made = batch.call(this);
      const write = made.write.bind(made);
      made.write = (options) => sleep(WRITE_MS).then(() => write(options));
      return made;
    },
  });
}

process.on('SIGUSR2', process.env.INCIDENT === 'blocked loop' ? blockLoop : slowDisk);
