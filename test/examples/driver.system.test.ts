/** Proves that the files of examples/driver run as three processes, and survive `kill -9`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { freePorts } from '../node/free-ports.ts';
import { temporaryFolder } from '../tools/members.ts';
import { until } from '../tools/until.ts';

test('a late member gets a snapshot, and all keep their values through a kill', async () => {
  const [cwd, port] = [temporaryFolder(), await freePorts(6)];
  const PEERS = [0, 1, 2].map((n) => `127.0.0.1:${port + n}`).join();
  const RAFT = '{ "maxEntryBytes": 256, "maxUncommittedBytes": 1024, "maxLogBytes": 2048 }';
  const start = (id) => {
    const env = { PEERS, RAFT, PORT: `${port + 2 + id}` };
    const child = spawn(process.execPath, [path.join(ROOT, 'examples/driver/main.js'), id], {
      cwd,
      env,
      stdio: 'inherit',
    });
    onTestFinished(() => void child.kill('SIGKILL'));
    return child;
  };
  const call = (id, key, options) =>
    until(`an answer of member ${id}`, () =>
      fetch(`http://127.0.0.1:${port + 2 + id}/${key}`, options).then(
        (response) => response.ok && response.json(),
        () => null,
      ),
    );

  const children = [start(1), start(2)];
  for (let n = 0; n < 60; n += 1) await call(1, n, { method: 'PUT', body: `value ${n}` });
  children.push(start(3));
  expect((await call(3, 0)).value).toBe('value 0');
  await expect.poll(() => readdirSync(path.join(cwd, 'data-3')).join()).toContain('snapshot-');

  await Promise.all(children.map((child) => child.kill('SIGKILL') && once(child, 'exit')));
  for (const id of [2, 3]) start(id);
  for (const n of [0, 59]) expect((await call(3, n)).value).toBe(`value ${n}`);
});
