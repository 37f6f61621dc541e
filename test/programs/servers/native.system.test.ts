/**
 * Proves: the native part compiles without warnings; a server has only Unix sockets and can signal
 * only its own processes; one that did not load the library is refused; and neither processes nor
 * files outlive a killed simulator or driver.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statfsSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { framesOf, runFrame, startFrame } from '../../../packages/programs/src/servers/frames.ts';
import { Driver, outputOf } from '../../../packages/programs/src/servers/real/driver.ts';
import { buildNative, compile } from '../../../packages/programs/src/servers/real/native.ts';
import { ROOT } from '../../mutants/root.ts';
import { hasServer } from './installed.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-native-'));
chmodSync(folder, 0o755);
afterAll(() => rmSync(folder, { recursive: true }));

const HEADERS = ['errno.h', 'netinet/in.h', 'signal.h', 'stdio.h', 'stdlib.h', 'unistd.h'];

/** Compiles the body of a `main`, which stands for a server. */
function program(name: string, body: string, flags: string[] = []): string {
  const file = path.join(folder, name);
  const includes = HEADERS.map((header) => `#include <${header}>\n`).join('');
  writeFileSync(`${file}.c`, `${includes}int main(int count, char **words) { ${body} }`);
  execFileSync('cc', ['-o', file, `${file}.c`, ...flags]);
  return file;
}

function outputOfServer(...command: string[]): string {
  const driver = new Driver({ native: buildNative(), command });
  onTestFinished(() => driver.close());
  const start = startFrame(1, { host: '10.0.0.1', port: 1 }, []);
  return outputOf(framesOf(driver.exchange(Buffer.concat([start, runFrame(0, 0)]))));
}

/** The living processes that have this word in their command. */
function processesWith(word: string): number[] {
  return readdirSync('/proc').flatMap((pid) => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0').includes(word)
        ? [Number(pid)]
        : [];
    } catch {
      return [];
    }
  });
}

/** Starts a simulator whose server has two processes. It waits, or computes for ever. */
async function simulator(name: string, body: string) {
  const server = program(name, `fork(); ${body}`);
  const servers = path.join(ROOT, 'packages/programs/dist/servers');
  const script = `
    import { runFrame, startFrame } from '${servers}/frames.js';
    import { Driver } from '${servers}/real/driver.js';
    import { buildNative } from '${servers}/real/native.js';
    const driver = new Driver({ native: buildNative(), command: ['${server}'] });
    driver.exchange(Buffer.concat([startFrame(1, { host: '10.0.0.1', port: 1 }, []), runFrame(0, 0)]));
    process.stdin.resume();`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', script], {
    stdio: ['pipe', 'ignore', 'inherit'],
  });
  onTestFinished(() => void child.kill('SIGKILL'));

  // The driver, and both processes of the server.
  const isServer = (pid: number): boolean =>
    existsSync(`/proc/${pid}/exe`) && readlinkSync(`/proc/${pid}/exe`) === server;
  await expect.poll(() => processesWith(server).filter(isServer).length).toBe(2);
  const driver = processesWith(server).find((pid) => !isServer(pid))!;
  return { child, server, driver, files: path.dirname(readlinkSync(`/proc/${driver}/cwd`)) };
}

describe.skipIf(!hasServer('redis'))('the native part', () => {
  test.each(['driver', 'library', 'frozen'] as const)('%s compiles without warnings', (product) => {
    const flags = ['-Wall', '-Wextra', '-Wno-unused-parameter'];
    expect(compile(product, path.join(folder, product), flags)).toBe('');
  });

  test('a compiler that fails is quoted', () => {
    expect(() => compile('frozen', path.join(folder, 'never'), ['--no-such-flag'])).toThrow(
      /cannot compile.*no-such-flag/s,
    );
  });

  test('without a compiler the message names the remedy', () => {
    vi.stubEnv('CC', 'no-such-compiler');
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(buildNative).toThrow('Install one (apt-get install gcc libc6-dev)');
  });

  test('a server is not root, has only Unix sockets, and cannot signal a process of the test', async () => {
    const bystander = spawn('sleep', ['600'], process.getuid!() === 0 ? { uid: 65_534 } : {});
    onTestFinished(() => void bystander.kill('SIGKILL'));
    const server = program(
      'confined',
      `int family = 0, fd = socket(AF_INET, SOCK_STREAM, 0);
      getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &(socklen_t){sizeof family});
      printf("%d %d %d ", getuid() != 0, family == AF_UNIX, socket(AF_INET, SOCK_DGRAM, 0));
      printf("%d", kill(atoi(words[1]), SIGKILL) < 0 && errno == ESRCH);`,
    );
    expect(outputOfServer(server, String(bystander.pid))).toBe('1 1 -1 1');

    bystander.kill('SIGTERM');
    expect(await once(bystander, 'exit')).toEqual([null, 'SIGTERM']);
  });

  test('a server that does not load the library, or cannot be started, is refused', () => {
    expect(() => outputOfServer(program('static', 'puts("hello");', ['-static']))).toThrow(
      /static did not load seedraft's library.*It printed:\nhello/,
    );
    expect(() => outputOfServer(path.join(folder, 'missing'))).toThrow(
      /cannot be started: No such file/,
    );
  });

  test.each([
    ['waits', 'sleep(1000);'],
    ['computes', 'for (;;);'],
  ])('nothing outlives kill -9 of the simulator while the server %s', async (name, body) => {
    const { child, server, files } = await simulator(name, body);
    child.kill('SIGKILL');
    await expect.poll(() => processesWith(server)).toEqual([]);
    expect(existsSync(files)).toBe(false);
  });

  test('a killed driver takes its server with it, and the next one removes its files only', async () => {
    const [killed, living] = [
      await simulator('killed', 'sleep(1000);'),
      await simulator('living', 'sleep(1000);'),
    ];
    process.kill(killed.driver, 'SIGKILL');
    await expect.poll(() => processesWith(killed.server)).toEqual([]);

    const { bavail, bsize } = statfsSync('/dev/shm');
    if (bavail * bsize > 2 * 1024 ** 3) expect(living.files).toMatch(/^\/dev\/shm\//);

    new Driver({ native: buildNative(), command: [killed.server] }).close();
    await expect.poll(() => existsSync(killed.files)).toBe(false);
    expect(existsSync(living.files)).toBe(true);
  });
});
