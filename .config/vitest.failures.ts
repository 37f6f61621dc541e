/**
 * Ends a run with one line for each failure, since CI services may keep only the end of a log. It
 * also records the failed files.
 */
import { stripVTControlCharacters } from 'node:util';
import type { Reporter, TestModule, Vitest } from 'vitest/node';
import { updateFailures } from '../scripts/failures.mjs';

const MAX_FAILURES = 20;
const MAX_LENGTH = 400;

export class FailureReporter implements Reporter {
  #config!: Vitest['config'];

  onInit({ config }: Vitest): void {
    this.#config = config;
  }

  onTestRunEnd(files: readonly TestModule[]): void {
    const { root, testNamePattern } = this.#config;
    const inState = (state: string): string[] =>
      files.filter((file) => file.state() === state).map((file) => file.relativeModuleId);
    // With a pattern, the test that failed may not have run.
    const passed =
      testNamePattern === undefined ? [...inState('passed'), ...inState('skipped')] : [];
    updateFailures(root, { failed: inState('failed'), passed });

    const lines = files.flatMap(failuresOf);
    if (lines.length === 0) return;
    console.log(`\nFailures (${lines.length}):`);
    for (const line of lines.slice(0, MAX_FAILURES))
      console.log(stripVTControlCharacters(line).replaceAll(/\s+/g, ' ').slice(0, MAX_LENGTH));
  }
}

/** The errors of a file or suite are those of its imports and hooks. */
function failuresOf(file: TestModule): string[] {
  const suites = [...file.children.allSuites()];
  const tests = [...file.children.allTests('failed')];
  const failed = [
    { name: 'the file', errors: file.errors() },
    ...suites.map((suite) => ({ name: suite.name, errors: suite.errors() })),
    ...tests.map((test) => ({ name: test.name, errors: test.result().errors ?? [] })),
  ];
  return failed.flatMap(({ name, errors }) =>
    errors.slice(0, 1).map(({ message }) => `${file.relativeModuleId} > ${name}: ${message}`),
  );
}
