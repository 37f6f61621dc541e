/**
 * A member migrates a row once, but `migrate` may change afterwards: an editor saves it half
 * written, or another branch has its own. This decides which rows the saved code then gets.
 */
import type { DataFolder } from './data-folder.ts';
import type { MigrationCode } from './migration-code.ts';
import type { Problem } from './problems.ts';

/** A plan is null if the current rows are right, or 'migrate' if dev may replace them without asking. */
type Plan = Problem | 'migrate' | null;

export function planMigration(data: DataFolder, version: number, code: MigrationCode): Plan {
  if (version > data.version) return planNewVersion(data, version, code);
  const done = data.migration;
  if (done === null || version < data.version || done.hash === code.hash) return null;
  if (code.exists && data.hasRowsOf(version, code.hash)) return 'migrate';
  const hasCopy = data.hasCopy(done.from);
  if (code.exists && hasCopy && !done.hasCommands && !code.isForNextVersion) return 'migrate';
  return {
    title: `The rows were migrated to version ${version} by a different migrate function`,
    detail: `Each row is migrated only once, so the migrate function that you have just saved would not run on these rows.${done.hasCommands ? ' Commands have run since that migration.' : ''}`,
    remedy: `To convert the rows as they are now, write version: ${version + 1}, and add a step for that version to migrate.`,
    choices: hasCopy ? ['migrate', 'keep'] : ['keep', 'reset'],
  };
}

function planNewVersion(data: DataFolder, version: number, code: MigrationCode): Plan {
  const ask = (title: string, detail: string): Problem => ({
    title,
    detail,
    remedy: `Choose which rows version ${version} should start from.`,
    choices: ['migrate', 'keep'],
  });
  if (data.version > 0 && data.hasRowsOf(version, code.hash)) {
    if (code.exists) return 'migrate';
    return ask(
      `dev has kept rows from an earlier run of version ${version}`,
      'The saved code has no migrate function, so dev cannot tell whether the kept rows belong to this code or to another Git branch.',
    );
  }

  // A migrate that was saved before its version has run already, and must not run twice.
  const done = data.migration;
  if (!done?.isRerun || !data.hasCopy(done.from)) return null;
  if (done.hash !== code.hash)
    return ask(
      `The rows were migrated to version ${data.version} by an edited migrate function`,
      `If that edit was meant for version ${version}, migrating the current rows would convert them twice.`,
    );
  if (!done.hasCommands) return 'migrate';
  return ask(
    `This migrate function has already migrated the rows to version ${data.version}`,
    `If the function was written for version ${version}, migrating the current rows would convert them twice. Commands have run since that migration.`,
  );
}
