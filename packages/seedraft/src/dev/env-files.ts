/** Loads `.env` and `.env.local` into the environment, below the variables that `dev` was given. */
import { statSync } from 'node:fs';
import path from 'node:path';
import type { Logger } from '../../../server/src/index.ts';
import { type EnvFile, parseEnvFile, readText, shownPath } from '../../../support/src/index.ts';

export type Variables = Readonly<Record<string, string>>;

export class EnvFiles {
  /** A later file overrides an earlier one. */
  readonly files: readonly string[];
  readonly #logger: Logger;
  #variables: Variables = {};

  constructor(definition: string, logger: Logger) {
    const folders = new Set([process.cwd(), path.resolve(definition, '..')]);
    this.files = [...folders].flatMap((one) =>
      ['.env', '.env.local'].map((name) => path.join(one, name)),
    );
    this.#logger = logger;
  }

  /** Replaces the variables of the previous call, and returns the new ones. */
  load(): Variables {
    for (const name of Object.keys(this.#variables)) delete process.env[name];
    const found = this.files.map((file) => ({ file, entries: this.#read(file) }));
    const variables = Object.fromEntries(
      found.flatMap(({ entries }) => entries).filter(([name]) => process.env[name] === undefined),
    );
    const used = found.flatMap(({ file, entries }) => (entries.length > 0 ? shownPath(file) : []));
    const names = Object.keys(variables).join(', ');
    if (names !== '' && JSON.stringify(variables) !== JSON.stringify(this.#variables))
      this.#logger.info(`from ${used.join(' and ')}: ${names}`);
    this.#variables = variables;
    Object.assign(process.env, variables);
    return variables;
  }

  #read(file: string): EnvFile['entries'] {
    try {
      // Python's virtual environments are often folders of this name.
      if (!statSync(file, { throwIfNoEntry: false })?.isFile()) return [];
      const name = shownPath(file);
      const { entries, invalid } = parseEnvFile(readText(file, { name }));
      for (const { line } of invalid) {
        this.#logger.warn(
          `${name}:${line} is ignored. Write NAME=value or NAME='value', or begin a comment with #.`,
        );
      }
      return entries;
    } catch (error) {
      this.#logger.warn(`${(error as Error).message} Its variables are not set.`);
      return [];
    }
  }
}
