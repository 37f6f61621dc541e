/**
 * Publishes the result of a campaign: on stdout, as `--junit`, and to GitHub if this runs there.
 */
import { appendFileSync, writeFileSync } from 'node:fs';
import { removePartialFile, UsageError, writeProblem } from '../../../../support/src/index.ts';
import type { Publication, PublishFlags } from '../../../../testbed/src/index.ts';
import { exitWith, note, out, outObject, warn } from '../output.ts';

/**
 * Checks before a long campaign whether the file can be written. Removes an existing one. Throws
 * UsageError.
 */
export function prepareJunit({ junit }: PublishFlags): void {
  if (junit === undefined) return;
  const problem = writeJunit(junit, '');
  removePartialFile(junit);
  if (problem !== null) throw new UsageError(problem);
}

/** Writes the file. On failure it removes the file and returns an error message. */
export function writeJunit(file: string, text: string): string | null {
  try {
    writeFileSync(file, text);
    return null;
  } catch (error) {
    removePartialFile(file);
    return `--junit ${file} ${writeProblem(error)}.`;
  }
}

/**
 * Prints the result, writes the other formats, and returns the exit code. `lost` holds messages
 * about results that could not be saved earlier: they turn a pass into an error.
 */
export function publish(
  { exit, output, junit, github }: Publication,
  lost: readonly string[] = [],
): number {
  if (github !== null) toGithub(github);
  if (typeof output === 'string') out(output);
  else outObject(output);

  const problems = [...lost];
  if (junit !== null) {
    const problem = writeJunit(junit.file, junit.xml);
    if (problem !== null) problems.push(problem);
  }

  for (const problem of problems) warn(problem);
  return exitWith(exit, problems.length > 0);
}

/** Writes annotations and the step summary. An error here only warns, so the result still shows. */
function toGithub(github: NonNullable<Publication['github']>): void {
  for (const line of github.annotations) note(line);
  const summary = process.env.GITHUB_STEP_SUMMARY;
  if (summary === undefined || summary === '') return;
  try {
    appendFileSync(summary, github.summary);
  } catch (error) {
    warn(`The step summary ${summary} ${writeProblem(error)}.`);
  }
}
