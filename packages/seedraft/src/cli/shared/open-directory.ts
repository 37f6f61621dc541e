/** Opens a data directory for inspection, or throws UsageError if there is none. */
import { type Inspection, inspectDirectory } from '../../../../store/src/level/index.ts';
import { UsageError } from '../../../../support/src/index.ts';

export type OpenedDirectory = Extract<Inspection, { outcome: 'found' }>;

export function openDirectory(directory: string): OpenedDirectory {
  const inspection = inspectDirectory(directory);
  if (inspection.outcome === 'refused') {
    throw new UsageError(`${inspection.code}: ${inspection.sentence}`);
  }
  if (inspection.outcome === 'empty') {
    throw new UsageError(
      `${directory} holds no member. Give the directory that was passed to --data.`,
    );
  }
  return inspection;
}
