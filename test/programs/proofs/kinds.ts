/** The three kinds of runs with programs. In each, `db-1` speaks the protocol of Redis. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { loadConfig } from 'seedraft';
import type { TempProject } from '../../tools/temp-project.ts';
import { hasServer } from '../servers/installed.ts';

const QUICK = "{ 'election-timeout': '100ms', 'heartbeat-interval': '40ms' }";
const DURABLE = "{ appendonly: true, appendfsync: 'always' }";

/** `readyAt` is in ms. */
export const KINDS = {
  programs: { db: "program('./store.js', { instances: 2 })", machines: 2, readyAt: 300 },
  cluster: {
    db: `cluster({ members: 3, api: { redis: 6379 }, settings: ${QUICK} })`,
    machines: 3,
    readyAt: 800,
  },
  servers: { db: `redis({ replica: true, settings: ${DURABLE} })`, machines: 2, readyAt: 1500 },
};

export const isSkipped = (kind: string): boolean => kind === 'servers' && !hasServer('redis');

/** `keys` is source text. */
export function configOf(project: TempProject, programs: string, keys = "client: './client.js'") {
  const file = path.join(project.path, 'seedraft.config.js');
  writeFileSync(
    file,
    `import { kv } from 'seedraft/check';
    import { cluster, defineConfig, program, redis } from 'seedraft/programs';
    export default defineConfig({ programs: { ${programs} }, ${keys} });`,
  );
  return loadConfig(file);
}
