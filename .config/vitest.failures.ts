/** Ends a run with one line for each failure, since CI services may keep only the end of a log. */
import { stripVTControlCharacters } from 'node:util';
import type { Reporter, TestModule } from 'vitest/node';

const MAX_FAILURES = 20;
const MAX_LENGTH = 400;

export class FailureReporter implements Reporter {
  onTestRunEnd(files: readonly TestModule[]): void {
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
