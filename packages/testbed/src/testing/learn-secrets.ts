/** A test runner imports the config itself, so the secrets are looked for around the test file. */
import path from 'node:path';
import { learnAround } from '../../../support/src/index.ts';
import { callingFiles } from './config-file.ts';

let learnedIn: string | null = null;

/** Call this before a run. A property test has thousands of runs, so only the first call looks. */
export function learnSecretsOfTest(): void {
  if (learnedIn === process.cwd()) return;
  learnedIn = process.cwd();
  learnAround(...callingFiles().map((file) => path.dirname(file)));
}
