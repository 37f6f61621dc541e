/**
 * Proves that a request refused as too slow is never executed, even if the rest of it arrives
 * later, and that a client is not disconnected as stalled while it waits for its answer.
 */
import path from 'node:path';
import { expect, test } from 'vitest';
import type * as http from '../../packages/api/src/http.ts';
import type * as listener from '../../packages/api/src/listener.ts';
import { bundleProgram } from '../../packages/programs/src/index.ts';
import { ROOT } from '../mutants/root.ts';
import { type Load, simulated } from '../programs/simulated.ts';

/**
 * An HTTP server that takes 1 s to execute a request, or 90 s if the body is "slow". When a GET
 * arrives, this function resolves with the bodies of the executed requests.
 */
async function member(load: Load): Promise<readonly string[]> {
  const { HttpDialect, listen } = load('.') as typeof http & typeof listener;
  const timers = load('timers/promises') as typeof import('node:timers/promises');
  const limits = { maxRequestBytes: 1000, idle: 60_000, stall: 60_000 };
  const context = { limits, gate: { admit: () => true }, origins: [], access: () => 'all' };
  const done: string[] = [];
  return new Promise((resolve) => {
    const service: http.HttpService = {
      error: (status, code) => ({ status, body: code }),
      answer: async ({ method, body }) => {
        if (method === 'GET') resolve(done);
        await timers.setTimeout(body.toString() === 'slow' ? 90_000 : 1000);
        done.push(body.toString());
        return { status: 200, body: 'done' };
      },
    };
    const dialect = new HttpDialect(context as never, service);
    void listen({ host: 'm1', port: 7000 }, dialect, {
      maxConnections: 10,
      maxAllBacklogBytes: 1000,
    });
  });
}

async function client(load: Load): Promise<readonly string[]> {
  const timers = load('timers/promises') as typeof import('node:timers/promises');
  const { connect } = load('net') as typeof import('node:net');
  await timers.setTimeout(10);
  const answerTo = async (first: string, second = '', after = 60_000): Promise<string> => {
    const socket = connect({ host: 'm1', port: 7000, allowHalfOpen: true });
    let answer = '';
    socket.on('data', (part) => {
      answer += part;
      socket.write(second);
    });
    socket.on('error', () => {});
    socket.write(first);
    await timers.setTimeout(after);
    return /^\S+ (\d+)/.exec(answer)?.[1] ?? 'none';
  };
  const post = (body: string) =>
    `POST / HTTP/1.1\r\nhost: localhost\r\ncontent-length: ${body.length}\r\n\r\n`;
  return [
    await answerTo(`${post('whole')}whole`),
    await answerTo(`${post('late')}la`, 'te'),
    await answerTo(`${post('slow')}slow`, '', 100_000),
    await answerTo('GET / HTTP/1.1\r\nhost: localhost\r\n\r\n', '', 100),
  ];
}

test('a request whose end arrives after the refusal is not carried out, and a slow one is answered', async () => {
  const files = ['http.ts', 'listener.ts'].map((name) => path.join(ROOT, 'packages/api/src', name));
  const imports = files.map((file, at) => `import * as own${at} from ${JSON.stringify(file)};`);
  const contents = `${imports.join('')} globalThis.OWN = { ...own0, ...own1 };`;
  const stdin = { contents, resolveDir: ROOT };
  const bundle = await bundleProgram(files[0]!, { entryPoints: [], stdin });
  const { results } = await simulated<readonly string[]>([member, client], { bundle, within: 600 });
  expect(results).toEqual([
    ['whole', 'slow'],
    ['200', '408', '200', 'none'],
  ]);
});
