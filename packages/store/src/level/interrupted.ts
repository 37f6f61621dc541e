/** Repairs what a power cut or a kill has interrupted in the databases of a data directory. */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { CURRENT_FILE } from '../leveldb-reader/file-names.ts';
import { findManifestRepair } from '../leveldb-reader/manifest.ts';
import { type DurableFiles, RealDirectory } from './files.ts';
import { restoreLogs } from './log-replay.ts';
import { DATABASE_FOLDER } from './own-files.ts';

/** Needs the lock, and must run before the databases are verified. */
export function repairInterruptions(files: DurableFiles, directory: string): void {
  for (const name of readdirSync(directory)) {
    if (!DATABASE_FOLDER.test(name)) continue;
    repairManifest(files, path.join(directory, name));
    restoreLogs(files, path.join(directory, name));
  }
}

function repairManifest(files: DurableFiles, location: string): void {
  const repair = findManifestRepair(new RealDirectory(location));
  if (repair === null) return;
  const { manifest, length, current } = repair;
  if (length !== null) files.truncate(path.join(location, manifest), length);
  if (current === null) return;
  // LevelDB deletes files with this ending.
  const unfinished = path.join(location, '000000.dbtmp');
  files.write(unfinished, current);
  files.rename(unfinished, path.join(location, CURRENT_FILE));
}
