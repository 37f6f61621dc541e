/** A copy of the example with its database installed, and the programs that run in it. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { ROOT } from '../../mutants/root.ts';
import { STAND_IN } from './stand-in.ts';

export interface Program {
  readonly child: ChildProcess;
  /** Both of its streams. */
  output: string;
  readonly exited: Promise<number | null>;
}

export class Project {
  readonly folder = mkdtempSync(path.join(tmpdir(), 'seedraft-sqlite-'));
  readonly #running = new Set<Program>();

  /** `database` is the folder of an installed better-sqlite3, `stand-in`, or `npm`. */
  constructor(database: string) {
    const { folder } = this;
    cpSync(path.join(ROOT, 'examples/sqlite'), folder, { recursive: true });
    writeFileSync(path.join(folder, 'package.json'), '{ "type": "module" }');
    const installed = path.join(folder, 'node_modules/better-sqlite3');
    mkdirSync(path.dirname(installed));
    if (database === 'npm') {
      // Without the headers of this Node, the compiler would have to download them.
      const env = { ...process.env, npm_config_nodedir: path.join(process.execPath, '../..') };
      execFileSync('npm', ['install', 'better-sqlite3@12'], { cwd: folder, env });
    } else if (database === 'stand-in') {
      mkdirSync(installed);
      writeFileSync(path.join(installed, 'package.json'), '{}');
      writeFileSync(path.join(installed, 'index.js'), STAND_IN);
    } else symlinkSync(path.resolve(database), installed);
    symlinkSync(ROOT, path.join(folder, 'node_modules/seedraft'));
    symlinkSync(path.join(ROOT, 'node_modules/zod'), path.join(folder, 'node_modules/zod'));
  }

  /** Runs Node. With `maxFileBytes`, a write beyond that size fails as on a full disk. */
  start(args: readonly string[], env: NodeJS.ProcessEnv = {}, maxFileBytes?: number): Program {
    const limit = maxFileBytes === undefined ? '' : `ulimit -f ${maxFileBytes / 1024}; `;
    const child = spawn('bash', ['-c', `${limit}exec "$@"`, 'bash', process.execPath, ...args], {
      cwd: this.folder,
      env: { ...process.env, NO_COLOR: '1', ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const exited = once(child, 'close').then(([code]) => code as number | null);
    const program = { child, output: '', exited };
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text) => {
        program.output += text;
      });
    this.#running.add(program);
    void exited.then(() => this.#running.delete(program));
    return program;
  }

  async run(args: readonly string[], env: NodeJS.ProcessEnv = {}) {
    const program = this.start(args, env);
    return { code: await program.exited, output: program.output };
  }

  async killAll(): Promise<void> {
    await Promise.all([...this.#running].map(kill));
  }

  remove(): void {
    rmSync(this.folder, { recursive: true });
  }
}

export async function kill({ child, exited }: Program): Promise<void> {
  child.kill('SIGKILL');
  await exited;
}
