/** Runs a script as the one client of real servers, and returns what it found. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { loadConfig } from 'seedraft';
import { afterAll } from 'vitest';
import { simulate } from '../../tools/struck.ts';
import { TempProject } from '../../tools/temp-project.ts';

const CLIENT = `
import { setTimeout as sleep } from 'node:timers/promises';
import { operation } from 'seedraft/programs';
const until = (millis) => sleep(millis - performance.now());
export default async function client({ iteration }) {
  if (iteration > 1) return;
  const result = await script().catch((error) => ({ error: error.stack }));
  await operation('script', () => result);
}`;

export const PG = `
import pg from 'pg';
async function open(options) {
  const db = new pg.Client({ host: 'db', user: 'postgres', ...options }).on('error', () => {});
  await db.connect();
  db.one = (...query) => db.query(...query).then(({ rows }) => Object.values(rows[0] ?? [null])[0], ({ code, message }) => code ?? message);
  return db;
}`;

export const REDIS = `
import Redis from 'ioredis';
const open = (options) => new Redis({ host: 'db', retryStrategy: null, ...options }).on('error', () => {});`;

export class Scripts extends TempProject {
  constructor() {
    super('test/programs/servers/notes');
    afterAll(() => this.remove());
  }

  write(name: string, text: string): void {
    writeFileSync(path.join(this.path, name), text);
  }

  /**
   * `servers` is the source of the entries of `programs`. `source` defines `async function
   * script()`. Returns a function that runs it with faults.
   */
  async load(servers: string, source: string) {
    this.write('client.js', `${source}\n${CLIENT}`);
    this.write(
      'seedraft.config.js',
      `import { defineConfig, postgres, program, redis } from 'seedraft/programs';
      export default defineConfig({ programs: { ${servers} }, client: './client.js' });`,
    );
    const config = await loadConfig(path.join(this.path, 'seedraft.config.js'));

    return (faults: readonly object[] = [], seed = 1, more = {}) => {
      const workload = { for: faults.length > 0 ? '3s' : '20ms', clients: 1, rate: 200 };
      const result = simulate(config, { name: 'script', workload, faults, ...more } as never, seed);
      if (result.verdict !== 'pass') throw new Error(result.sentence ?? result.reason!);
      return { ...result, found: result.history![0]!.output };
    };
  }
}
