/**
 * Runs redis-cli, redis-benchmark and redis-server. If one is missing, its tests are skipped with a
 * hint on what to install.
 */
import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { freePort } from '../node/free-ports.ts';
import { until, waitFor } from '../tools/until.ts';
import { RedisPeer } from './redis-peer.ts';

const INSTALL = 'apt-get install -y redis-tools redis-server';

/**
 * Returns whether to skip the tests that need this program, and prints why. Throws instead if
 * SEEDRAFT_REQUIRE includes `redis`.
 */
export function isMissing(program: string, args = ['--version'], install = INSTALL): boolean {
  if (spawnSync(program, args).status === 0) return false;
  const isRequired = (process.env.SEEDRAFT_REQUIRE ?? '').split(',').includes('redis');
  if (isRequired) throw new Error(`${program} ${args.join(' ')}: ${install}`);
  console.warn(`skipped: ${program} ${args.join(' ')} (${install})`);
  return true;
}

/** Returns the program's output. Rejects if it fails or times out. */
export function run(program: string, args: readonly string[], input = ''): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = execFile(program, args, { timeout: 120_000 }, (error, stdout, stderr) => {
      if (error === null) resolve(`${stdout}${stderr}`);
      else reject(new Error(`${program} ${args.join(' ')}: ${error.message} ${stdout} ${stderr}`));
    });
    child.stdin!.end(input);
  });
}

export interface RedisServerProcess {
  readonly port: number;
  stop(): Promise<void>;
}

/** Starts a server without persistence on a free local port. */
export async function startRedisServer(): Promise<RedisServerProcess> {
  const port = await freePort();
  const settings = ['--bind', '127.0.0.1', '--save', '', '--appendonly', 'no', '--dir', '/tmp'];
  const child = spawn('redis-server', ['--port', String(port), ...settings], { stdio: 'pipe' });
  const exited = once(child, 'exit');
  let output = '';
  child.stdout.on('data', (text) => {
    output += text;
  });
  await until(
    'redis-server:',
    () => output.includes('Ready to accept connections'),
    () => output,
  );
  const stop = async (): Promise<void> => {
    child.kill();
    await waitFor('the end of redis-server', exited);
  };
  const peer = await RedisPeer.connect({ port });
  peer.end();
  return { port, stop };
}
