/** Runs launchers as users do: real processes in their own folder, detected by their responses. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { BIN } from '../tools/command.ts';
import { until } from '../tools/until.ts';

export class Launchers {
  readonly folder = mkdtempSync(path.join(tmpdir(), 'seedraft-compat-'));
  readonly #processes = new Set<ChildProcess>();
  readonly lines: string[] = [];

  start(
    words: readonly string[],
    environment: Readonly<Record<string, string>> = {},
  ): ChildProcess {
    const child = spawn(process.execPath, [BIN, 'compat', ...words], {
      cwd: this.folder,
      env: { ...process.env, NO_COLOR: '1', ...environment },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    for (const stream of [child.stdout, child.stderr]) {
      createInterface({ input: stream }).on('line', (line) => this.lines.push(line));
    }
    this.#processes.add(child);
    child.once('exit', () => this.#processes.delete(child));
    return child;
  }

  async end(child: ChildProcess, signal: NodeJS.Signals): Promise<number | null> {
    const ended = once(child, 'exit');
    child.kill(signal);
    const [code] = await ended;
    return code as number | null;
  }

  /** Polls `look` until it returns a value. An exception counts as "not yet". */
  until<T>(what: string, look: () => Promise<T | false>): Promise<T> {
    let last: unknown = null;
    const notYet = (thrown: unknown): false => {
      last = thrown;
      return false;
    };
    const known = () => `(${last})\n${this.lines.slice(-30).join('\n')}`;
    return until(what, () => look().catch(notYet), known);
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#processes].map((child) => this.end(child, 'SIGKILL')));
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/**
 * Sends one JSON object to a port, and returns the object received before the connection closes.
 */
export async function exchange(port: number, request: unknown): Promise<Record<string, unknown>> {
  const socket = connect(port, '127.0.0.1').setEncoding('utf8');
  socket.write(JSON.stringify(request));
  let whole = '';
  for await (const part of socket) whole += part;
  return JSON.parse(whole) as Record<string, unknown>;
}
