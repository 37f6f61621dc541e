/** Runs an example's programs as its README does, in a project where `seedraft` is installed. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { until, waitFor } from '../tools/until.ts';

const TOP = fileURLToPath(new URL('../..', import.meta.url));

export class ExamplePrograms {
  readonly folder = mkdtempSync(path.join(tmpdir(), 'seedraft-example-'));
  readonly #processes = new Set<ChildProcess>();
  /** The output of all programs, in order of arrival. */
  readonly lines: string[] = [];
  readonly #output = (): string => this.lines.join('\n');

  /** `packages`: what is installed beside `seedraft`. */
  constructor(example: string, packages: readonly string[] = []) {
    cpSync(path.join(TOP, 'examples', example), this.folder, { recursive: true });
    writeFileSync(path.join(this.folder, 'package.json'), '{ "type": "module" }');
    const modules = path.join(this.folder, 'node_modules');
    mkdirSync(modules);
    symlinkSync(TOP, path.join(modules, 'seedraft'));
    for (const name of packages) {
      symlinkSync(path.join(TOP, 'node_modules', name), path.join(modules, name));
    }
  }

  start(program: string, ...words: readonly string[]): ChildProcess {
    const child = spawn(process.execPath, [`${program}.ts`, ...words], {
      cwd: this.folder,
      env: { ...process.env, NO_COLOR: '1' },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#processes.add(child);
    child.once('exit', () => this.#processes.delete(child));
    for (const stream of [child.stdout, child.stderr]) {
      createInterface({ input: stream }).on('line', (line) => this.lines.push(line));
    }
    return child;
  }

  /** Runs a program to its end, and returns its exit code and output. */
  async run(program: string, ...words: readonly string[]): Promise<[number | null, string]> {
    const child = this.start(program, ...words);
    const [code] = await waitFor(`the end of ${program}:`, once(child, 'close'), this.#output);
    return [code as number | null, this.#output()];
  }

  /** Resolves with the first matching line of output. */
  waitForLine(what: RegExp): Promise<RegExpExecArray> {
    const match = () => this.lines.map((line) => what.exec(line)).find((one) => one !== null);
    return until(`${what} in the output:`, match, this.#output);
  }

  async stop(): Promise<void> {
    const running = [...this.#processes];
    const ended = running.map((child) => once(child, 'exit'));
    for (const child of running) child.kill('SIGKILL');
    await Promise.all(ended);
    rmSync(this.folder, { recursive: true, force: true });
  }
}
