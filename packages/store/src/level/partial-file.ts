/**
 * Names for a file while it is being written, in a folder that no lock protects. Each writer needs
 * its own: a process id is not enough, since threads share it, and containers repeat it.
 */
import { createHash, randomBytes } from 'node:crypto';
import { lstatSync, readdirSync, readlinkSync, rmSync } from 'node:fs';
import { hostname } from 'node:os';
import path from 'node:path';
import { codeOf, orElse } from './refusal.ts';

/** What follows the name of the file. A plain `.partial` is a leftover of 0.8.0 or earlier. */
const SUFFIX = /^(?:\.([0-9a-f]{6})-(\d+)-[0-9a-f]{8})?\.partial$/;
/** A writer that cannot be looked up counts as gone if it has written nothing for this long. */
const ABANDONED_MS = 60 * 60_000;

/** Returns `FILE.HOST-PID-RANDOM.partial`. */
export function partialName(file: string): string {
  return `${file}.${hostTag()}-${process.pid}-${randomBytes(4).toString('hex')}.partial`;
}

/**
 * Deletes what killed writers of `file` have left. If one of them is alive after all, it fails
 * when it renames its file.
 */
export function removeAbandoned(file: string): void {
  const [folder, base] = [path.dirname(file), path.basename(file)];
  for (const name of orElse([], () => readdirSync(folder))) {
    const match = name.startsWith(base) ? SUFFIX.exec(name.slice(base.length)) : null;
    if (match === null) continue;
    const partial = path.join(folder, name);
    const hasEnded = match[1] === hostTag() && !isRunning(Number(match[2]));
    orElse(undefined, () => {
      const stats = lstatSync(partial);
      if (stats.isFile() && (hasEnded || Date.now() - stats.mtimeMs > ABANDONED_MS))
        rmSync(partial);
    });
  }
}

/** Equal for processes that see the same process ids. */
function hostTag(): string {
  const namespace = orElse('', () => readlinkSync('/proc/self/ns/pid'));
  return createHash('sha256').update(`${hostname()} ${namespace}`).digest('hex').slice(0, 6);
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (thrown) {
    return codeOf(thrown) !== 'ESRCH';
  }
}
