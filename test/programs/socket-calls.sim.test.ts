/**
 * Proves: after each of a generated series of calls on the two ends of a connection, a program sees
 * in the simulator what it sees on real sockets.
 */
import { once } from 'node:events';
import realNet from 'node:net';
import { setImmediate as turn } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { property } from '../tools/property.ts';
import { simulated } from './simulated.ts';

/** More than the buffers of both kernels hold. */
const LARGE = Buffer.alloc(12 * 1024 * 1024);

/** One end of a connection, and what it has seen. */
function endOf(socket: realNet.Socket) {
  const events: string[] = [];
  let text = '';
  let zeros = 0;
  socket.setNoDelay(true);
  socket.on('data', (chunk: Buffer) => {
    // Short texts lie before or after the zeros of the large write.
    const edges =
      chunk.length > 200 ? Buffer.concat([chunk.subarray(0, 99), chunk.subarray(-99)]) : chunk;
    const letters = edges.toString('latin1').replaceAll('\0', '');
    text += letters;
    zeros += chunk.length - letters.length;
  });
  for (const name of ['end', 'finish', 'drain']) socket.on(name, () => events.push(name));
  socket.on('error', ({ code }: NodeJS.ErrnoException) => events.push(`error ${code}`));
  socket.on('close', (hadError) => events.push(`close ${hadError}`));
  const onWritten = (error?: NodeJS.ErrnoException | null) =>
    events.push(`written ${error?.code ?? ''}`);

  const calls = {
    write: () => socket.write('abc', onWritten),
    large: () => socket.write(LARGE, onWritten),
    end: () => socket.end(),
    destroy: () => socket.destroy(),
    reset: () => socket.resetAndDestroy(),
    pause: () => socket.pause(),
    resume: () => socket.resume(),
  };
  const seen = () => ({
    events: [...events],
    text,
    large: zeros === LARGE.length ? 'all' : zeros > 0,
    state: socket.readyState,
  });
  return { socket, calls, seen };
}

type SocketCall = readonly [side: 0 | 1, call: keyof ReturnType<typeof endOf>['calls']];

async function play(
  net: typeof realNet,
  isHalfOpen: readonly [boolean, boolean],
  steps: readonly SocketCall[],
  settle: (look: () => unknown, at: number) => Promise<unknown>,
): Promise<unknown[]> {
  const server = net.createServer({ allowHalfOpen: isHalfOpen[1] }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as realNet.AddressInfo;
  const client = net.connect({ port, host: '127.0.0.1', allowHalfOpen: isHalfOpen[0] });
  const [[accepted]] = await Promise.all([once(server, 'connection'), once(client, 'connect')]);
  server.close();

  const ends = [endOf(client), endOf(accepted)];
  const look = () => ends.map(({ seen }) => seen());
  const story: unknown[] = [];
  for (const [at, [side, call]] of steps.entries()) {
    ends[side]!.calls[call]();
    await settle(look, at);
    story.push(look());
  }
  for (const { socket } of ends) socket.destroy();
  return story;
}

const step = fc.tuple(
  fc.constantFrom(0, 1),
  fc.constantFrom('write', 'write', 'large', 'end', 'destroy', 'reset', 'pause', 'resume'),
);
const steps = fc
  .array(step, { minLength: 2, maxLength: 7, size: 'max' })
  .filter((all) => all.filter(([, call]) => call === 'large').length <= 1);

property([fc.tuple(fc.boolean(), fc.boolean()), steps], { numRuns: 60 })(
  'generated calls have the same effects',
  async (isHalfOpen, calls) => {
    const { results } = await simulated([
      (load) => {
        const timers = load('timers/promises') as typeof import('node:timers/promises');
        return play(load('net') as typeof realNet, isHalfOpen, calls, () => timers.setTimeout(500));
      },
    ]);
    const expected = results[0]!;

    // Wait until the real sockets reach the simulated state. Then run some more turns of the event
    // loop, to catch any further events that the simulator did not produce.
    let patience = 10_000;
    const real = await play(realNet, isHalfOpen, calls, async (look, at) => {
      const until = Date.now() + patience;
      const isReached = () => isDeepStrictEqual(look(), expected[at]);
      while (!isReached() && Date.now() < until) await turn();
      if (!isReached()) patience = 0;
      for (let more = 0; more < 20; more += 1) await turn();
    });
    expect(expected).toEqual(real);
  },
  120_000,
);
