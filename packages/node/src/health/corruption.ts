/** Reports rows that have failed their check, and takes the operator's order to accept them. */
import { existsSync, rmSync } from 'node:fs';
import path from 'node:path';
import type { Replica } from '#replica';
import type { NodeEnvironment } from '../node-environment.ts';

/** A file is the order, so that it also reaches a member that has no client port. */
const ACCEPT_FILE = 'accept-rows';

const CAUSE =
  'The rows on the disk of this member fail their check (STATE_CORRUPT), so it may have served old or deleted values. The cause is not your code, but LevelDB under seedraft 0.8.0 or earlier, or the disk.';

/** Returns the check of the problem STATE_CORRUPT. */
export function watchCorruption(
  { options, inbox }: NodeEnvironment,
  replica: Replica,
): () => string | null {
  const file = path.resolve(options.directory, ACCEPT_FILE);
  let isReported = false;
  return () => {
    const { corruption, id } = replica;
    // A file that was there before the report cannot be an answer to it.
    if (corruption !== null && takeFile(file) && isReported) inbox.acceptRows();
    isReported = corruption !== null;
    if (corruption === null) return null;

    const { source, isSuspended } = corruption;
    if (source === id) return `${CAUSE} They were accepted, and are being rebuilt.`;
    if (source !== 0) return `${CAUSE} They are being replaced by those of member ${source}.`;
    const keeps = `It keeps them${isSuspended ? ' and serves no requests' : ''}`;
    const when =
      replica.raft.configuration.members.length === 1
        ? '. No other member has a copy, so'
        : ' until another member has passed its check, and then replaces them. If all members report this,';
    return (
      `${CAUSE} ${keeps}${when} restore a backup that passes \`npx seedraft backup --check\`, or accept the rows of one member as they are: create the file ${file} while it runs. ` +
      "See 'Corrupt rows' in docs/operating/disaster-recovery.md"
    );
  };
}

/** Deletes the file, and returns whether that was done. */
function takeFile(file: string): boolean {
  try {
    if (!existsSync(file)) return false;
    rmSync(file);
    return true;
  } catch {
    // An order that cannot be deleted would be carried out again at every later report.
    return false;
  }
}
