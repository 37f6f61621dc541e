/**
 * The two files from which a member learns which work has ended its earlier processes. Neither
 * needs an fsync, since they must survive a crash of the process but not of the host.
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Work } from '../../../../replica/src/index.ts';
import type { Origin } from './origins.ts';

/** The oldest ends beyond this number are forgotten. */
const MAX_ENDS = 1000;
const CHECK_EVERY_MS = 1000;
/** What a handler has allocated before its hard stop may exhaust the heap for this long. */
const SUSPECT_MS = 20_000;
const SUSPECT = 'stopped ';

/** During a long run, this file names the running code. A second line may have its `Work`. */
const runningFileIn = (directory: string): string => path.resolve(directory, 'running-handler');

/** Errors are ignored, since the member itself reports a full or missing disk. */
function replaceFile(file: string, text: string): void {
  try {
    if (text === '') rmSync(file);
    else writeFileSync(file, text, { mode: 0o600 });
  } catch {}
}

function linesOf(file: string): string[] {
  try {
    return readFileSync(file, 'utf8').trim().split(/\r?\n/);
  } catch {
    return [];
  }
}

const lineOf = ({ kind, name, item }: Work): string => `${JSON.stringify({ kind, name, item })}\n`;

/** A power cut may leave half a line. */
function workIn(line: string): Work[] {
  try {
    const work = JSON.parse(line) as Work;
    return [work.kind, work.name, work.item].every((one) => typeof one === 'string') ? [work] : [];
  } catch {
    return [];
  }
}

export const runningText = (handler: string, work: Origin): string =>
  `${handler}\n${work.item === undefined ? '' : lineOf(work as Work)}`;

/** An empty text removes the file. */
export const writeRunning = (directory: string, text: string): void =>
  replaceFile(runningFileIn(directory), text);

export class Ends {
  readonly file: string;
  list: readonly Work[] = [];
  readonly #directory: string;
  #watch: NodeJS.Timeout | undefined;
  #suspicion: NodeJS.Timeout | undefined;

  constructor(directory: string) {
    this.#directory = path.resolve(directory);
    this.file = path.resolve(directory, 'held-work');
  }

  /** Returns the code that was running when the last process ended, or ''. */
  load(): string {
    const [handler = '', ...last] = linesOf(runningFileIn(this.#directory));
    // A suspect is blamed only if no other work was running.
    const lines = linesOf(this.file).map((line) =>
      last.length === 0 && line.startsWith(SUSPECT) ? line.slice(SUSPECT.length) : line,
    );
    this.set([...lines, ...last].flatMap(workIn).slice(-MAX_ENDS));
    writeRunning(this.#directory, '');
    return handler;
  }

  set(list: readonly Work[]): void {
    this.list = list;
    this.#save();
    clearInterval(this.#watch);
    // An operator deletes the file to have all work tried again.
    if (list.length > 0 && existsSync(this.file))
      this.#watch = setInterval(() => existsSync(this.file) || this.set([]), CHECK_EVERY_MS);
  }

  /** Call this after a hard stop. The work counts as an end if the process ends soon. */
  suspect(work: Work): void {
    this.#save(SUSPECT + lineOf(work));
    this.#suspicion = setTimeout(() => this.#save(), SUSPECT_MS).unref();
  }

  #save(suspect = ''): void {
    clearTimeout(this.#suspicion);
    this.#suspicion = undefined;
    replaceFile(this.file, this.list.map(lineOf).join('') + suspect);
  }

  stop(): void {
    clearInterval(this.#watch);
    if (this.#suspicion !== undefined) this.#save();
  }
}
