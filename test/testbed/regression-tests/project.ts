/**
 * A user's project in a temporary folder, in which Vitest can run the tests that `shrink` wrote.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { LINKED } from '../../docs/run-page.ts';
import { ROOT } from '../../mutants/root.ts';
import { runProgram } from '../../tools/command.ts';

export type Files = Readonly<Record<string, string>>;

export class Project {
  readonly path = mkdtempSync(path.join(tmpdir(), 'seedraft-kept-'));

  constructor() {
    symlinkSync(path.join(ROOT, 'node_modules'), path.join(this.path, 'node_modules'));
    this.write('.', { 'package.json': '{ "type": "module" }', 'vitest.config.mjs': LINKED });
  }

  /** Returns the folder's full path. */
  write(folder: string, files: Files): string {
    for (const [name, text] of Object.entries(files)) {
      const file = path.join(this.path, folder, name);
      mkdirSync(path.dirname(file), { recursive: true });
      writeFileSync(file, text);
    }
    return path.join(this.path, folder);
  }

  read(...names: string[]): string {
    return readFileSync(path.join(this.path, ...names), 'utf8');
  }

  /** Runs the tests below `folder`. Returns how each file ended, by its path below that folder. */
  async vitest(folder: string) {
    const words = ['node_modules/vitest/vitest.mjs', 'run', '--dir', folder, '--maxWorkers=1'];
    const reporters = ['--reporter=default', '--reporter=json', '--outputFile=vitest.json'];
    const { stdout, stderr } = await runProgram(
      process.execPath,
      [...words, '--no-isolate', ...reporters],
      {
        cwd: this.path,
        env: { VITEST: '', CI: '' },
      },
    );
    const files = JSON.parse(this.read('vitest.json')).testResults.map((file) => {
      const name = path.relative(path.join(this.path, folder), file.name);
      const statuses = file.assertionResults.map(({ status }) => status);
      const message = [
        file.message,
        ...file.assertionResults.flatMap((one) => one.failureMessages),
      ];
      return [name, { statuses, message: message.join('\n') }];
    });
    return { files: Object.fromEntries(files), output: stdout + stderr };
  }

  remove(): void {
    rmSync(this.path, { recursive: true });
  }
}
