/**
 * Proves: a run folder replays and is explained without its server and without a
 * compiler; and a server that is not deterministic is named, with the first byte that differs.
 */
import { chmodSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { readRunFolder } from 'seedraft';
import { afterAll, describe, expect, test } from 'vitest';
import { KINDS } from '../../../packages/programs/src/servers/kinds/index.ts';
import { findInstallation } from '../../../packages/programs/src/servers/real/installation.ts';
import { findConfig } from '../../../packages/testbed/src/config/load.ts';
import { run } from '../../../sim/src/index.ts';
import { TempProject } from '../../tools/temp-project.ts';
import { hasServer } from './installed.ts';

const project = new TempProject('test/programs/servers/notes');
afterAll(() => project.remove());
// Under root, the server runs as another user.
chmodSync(project.path, 0o755);
const at = (name: string) => path.join(project.path, name);

function write(server: string, client: string): void {
  writeFileSync(at('client.js'), `import { operation } from 'seedraft/programs';\n${client}`);
  writeFileSync(
    at('seedraft.config.js'),
    `import { defineConfig, postgres, redis } from 'seedraft/programs';
    export default defineConfig({
      programs: { db: ${server} },
      client: './client.js',
      always: { 'stays small': ({ operations }) => !operations.some(({ output }) => output === 3) },
      scenarios: [{ name: 'short', workload: { for: '200ms', clients: 1, rate: 100 } }],
    });`,
  );
}

describe.skipIf(!hasServer('redis'))('a run folder', () => {
  test('needs neither the server nor a compiler, while a new run does', async () => {
    const { executable, version } = findInstallation(KINDS.redis, undefined);
    mkdirSync(at('bin'), { mode: 0o755 });
    symlinkSync(executable, at('bin/redis-server'));
    write(
      "redis({ bin: './bin' })",
      `import { connect } from 'node:net';
      import { once } from 'node:events';
      const socket = connect(6379, 'db');
      export default () => operation('count', async () => {
        socket.write('*2\\r\\n$4\\r\\nINCR\\r\\n$1\\r\\nn\\r\\n');
        return parseInt(String(await once(socket, 'data')).slice(1));
      });`,
    );
    expect((await project.seedraft(['run', 'short', '--seed', '1'])).code).toBe(10);
    const folder = 'runs/short-seed-1';
    expect(JSON.parse(readFileSync(at(`${folder}/servers.json`), 'utf8'))).toEqual({
      'db-1': version,
    });

    rmSync(at('bin'), { recursive: true });
    const { text } = await project.seedraft(['explain', folder], { CC: 'no-such-compiler' });
    expect(text).toMatch(/db-1, connection 1 of client-1: INCR n → 3/);

    // As `replay` and `report` do.
    const { config, bundle } = await findConfig(at('seedraft.config.js'));
    const { plan, record } = readRunFolder(at(folder), bundle);
    expect(run(plan, { own: config.system }).hash).toBe(record.hash);
    expect(() => run({ ...plan, seed: '2' }, { own: config.system })).toThrow(
      /there is no redis-server or valkey-server in/,
    );

    writeFileSync(at(`${folder}/replies.bin`), 'damaged');
    expect(() => readRunFolder(at(folder), bundle)).toThrow(
      /replies\.bin \(7 bytes\) does not match/,
    );
  });
});

describe.skipIf(!hasServer('postgres'))('a server that reads real randomness', () => {
  test('is named in the verdict, with the first byte that differs', async () => {
    // The library knows the device only by its own name.
    symlinkSync('/dev/urandom', at('noise'));
    write(
      'postgres()',
      `import pg from 'pg';
      const pool = new pg.Pool({ host: 'db', user: 'postgres' });
      export default () => operation('read', async () => void (await pool.query("SELECT 'it is ' || md5(pg_read_binary_file('${at('noise')}', 0, 16))")));`,
    );
    const { code, text } = await project.seedraft(['fuzz', '--seeds', '1', '--workers', '1']);
    expect(text.replace(/\s+/g, ' ')).toMatch(
      /db-1 \(PostgreSQL [\d.]+, \S+\) gave different replies when it was sent the same requests again: byte \d+ of what it sent on its connection 4 was 0x\w\w in ".*it is /,
    );
    expect(code).toBe(12);
  });
});
