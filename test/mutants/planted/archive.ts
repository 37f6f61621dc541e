/** Bugs in the archive of the log. Each breaks the check of S34 that its title ends with. */
import type { ProgramMutant } from '../mutant.ts';

const FOLDER = 'packages/replica/src/archive';
const test = { file: 'test/sim/proofs/archive.sim.test.ts', name: 'restores hold through faults' };
const SCHEDULER_TESTS = 'test/replica/backup-scheduler.test.ts';

export const ARCHIVE: readonly ProgramMutant[] = [
  {
    id: 'DISPUTED-BACKUP',
    title: 'a leader makes scheduled backups of a disputed state (S34.sound)',
    file: 'packages/replica/src/backups/scheduler.ts',
    find: 'if (this.#source.status().isStateWrong)\n      throw',
    replace: 'if (this.#source.status().isStateWrong && isCorrupt)\n      throw',
    test: { ...test, name: 'a disputed cluster makes no scheduled backup, and goes on afterwards' },
  },
  {
    id: 'ARCHIVE-SKIPS',
    title:
      'a new leader skips the entries of earlier terms, and so do its followers (S34.complete)',
    file: `${FOLDER}/upload.ts`,
    find: 'this.#lastIndex = entry.index;',
    replace:
      "this.#lastIndex = +entry.index; if (entry.kind === 'noop') pending.dropThrough(entry.index);",
    test,
  },
  {
    id: 'REFUSED-REPLAYED',
    title: 'a replay runs a command that its session has refused (S34.state)',
    file: `${FOLDER}/replay.ts`,
    find: 'this.date = entry.date || this.date;',
    replace: `if (outcome.refused !== null) {
        const { kind, body, time, sessionId } = decodeEnvelope(entry);
        if (kind === COMMAND) this.#machine.apply(body, { index: entry.index, time, sessionId });
      }`,
    also: [
      {
        file: `${FOLDER}/replay.ts`,
        find: 'import { entryId }',
        replace: 'import { COMMAND, decodeEnvelope, entryId }',
      },
    ],
    test,
  },
  {
    id: 'HISTORIES-MIXED',
    title: 'a segment of another history is taken for one of its folder (S34.history)',
    file: `${FOLDER}/segment.ts`,
    find: 'if (owner !== history)',
    replace: "if (owner === '')",
    test,
  },
  {
    id: 'CLONE-REPLAYED',
    title: 'a replay does not compare its entries with the names of other segments (S34.history)',
    file: `${FOLDER}/replay.ts`,
    find: 'if (isContradicted) throw',
    replace: 'if (isContradicted && known < 0) throw',
    test,
  },
  {
    id: 'DATED-BY-TIMESTAMP',
    title: 'an entry is dated by the stale timestamp of a restarted leader (S34.time)',
    file: `${FOLDER}/upload.ts`,
    find: 'pending.add(entry, now, time);',
    replace: "pending.add(entry, now, entry.kind === 'command' ? timestampOf(entry.data) : time);",
    test,
  },
  {
    id: 'RETENTION-SHORT',
    title: 'retention deletes the last backup before its period (S34.retention)',
    file: `${FOLDER}/retention.ts`,
    find: 'Math.max(0, usable.findLastIndex(isOld))',
    replace: 'usable.findLastIndex(isOld) + 1',
    test,
  },
  {
    id: 'RETENTION-BY-LEADER',
    title: "retention trusts the leader's clock (S34.retention)",
    file: `${FOLDER}/retention.ts`,
    find: 'storedAt(newest!) - storedAt(backup) >= retention',
    replace: 'storedAt(backup) > 0',
    test: { file: SCHEDULER_TESTS, name: 'nothing expires early if' },
  },
  {
    id: 'RETENTION-BY-STORE',
    title: "retention trusts the store's clock (S34.retention)",
    file: `${FOLDER}/retention.ts`,
    find: 'newest!.takenAt - backup.takenAt >= retention',
    replace: 'backup.takenAt > 0',
    test,
  },
  {
    id: 'FAILED-UPLOAD-COUNTS',
    title: 'a failed upload counts as archived (S34.restorable)',
    file: `${FOLDER}/archiver.ts`,
    find: 'formatSegmentName(segment.name);',
    replace: 'formatSegmentName((upload.note(segment.name, before), segment.name));',
    test,
  },
  {
    id: 'UPLOADED-IS-UP-TO-DATE',
    title:
      'an archive without pending entries is up to date, even without a backup (S34.restorable)',
    file: 'packages/replica/src/backups/report.ts',
    find: 'if (restorable?.obstacle !== null || archive.pendingEntries > 0) return false;',
    replace: 'if (appliedIndex > 0 || !restorable) return archive.pendingEntries === 0;',
    test: { file: SCHEDULER_TESTS, name: 'an archive whose backups all fail is not up to date' },
  },
  {
    id: 'LOST-END-UNNOTICED',
    title: 'the loss of the last segments is not noticed (S34.restorable)',
    file: 'packages/replica/src/backups/inventory.ts',
    find: 'archivedIndex: archive?.index ?? 0,',
    replace: 'archivedIndex: 0,',
    test: { file: SCHEDULER_TESTS, name: 'the next check raises a problem and makes a backup' },
  },
  {
    id: 'OWN-CLAIM-FOREIGN',
    title: 'a restarted member takes itself for a copy (S34.fork)',
    file: `${FOLDER}/claims.ts`,
    find: 'claimed.includes(directory.id)',
    replace: 'claimed.includes(history.id)',
    test,
  },
];
