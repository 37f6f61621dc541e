/** A Node of some platform, and the processes that it runs. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { stripVTControlCharacters } from 'node:util';

export interface Platform {
  /** The flags with which npm installs packages for it, or null for the host. */
  readonly npmFlags: readonly string[] | null;
  /** Puts seedraft into a project, in place of npm. */
  install?(folder: string): void;
  start(cwd: string, args: readonly string[]): Started;
}

export const ENVIRONMENT = { ...process.env, NO_COLOR: '1' };

/** A terminal gets a run of spaces as one movement of the cursor. */
const CURSOR_FORWARD = new RegExp(`${String.fromCharCode(27)}\\[\\d*C`, 'g');

export class Started {
  readonly exited: Promise<number | null>;
  readonly interrupt: () => void;
  #raw = '';

  constructor(child: ChildProcess, interrupt: () => void = () => child.kill('SIGINT')) {
    this.interrupt = interrupt;
    for (const stream of [child.stdout, child.stderr])
      stream!.setEncoding('utf8').on('data', (text: string) => {
        this.#raw += text;
      });
    const kill = (): void => void child.kill();
    process.on('exit', kill);
    this.exited = new Promise((resolve) => child.on('close', resolve));
    void this.exited.then(() => process.off('exit', kill));
  }

  get output(): string {
    return stripVTControlCharacters(this.#raw.replace(CURSOR_FORWARD, ' ')).replaceAll('\r', '');
  }
}

export const hostWith = (node: string): Platform => ({
  npmFlags: null,
  start: (cwd, args) => new Started(spawn(node, args, { cwd, env: ENVIRONMENT })),
});

export const HOST = hostWith(process.execPath);

/** Runs a tool of the host, and returns its output. Throws if it fails. */
export const tool = (cwd: string, program: string, ...args: string[]): string =>
  execFileSync(program, args, { cwd, encoding: 'utf8', stdio: 'pipe' });
