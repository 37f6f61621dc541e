/** Proves the guarantees of TCP for random writes over an unreliable network. */

import * as fc from 'fast-check';
import { describe, expect } from 'vitest';
import { property } from '../tools/property.ts';
import { type Load, simulated } from './simulated.ts';
import { netOf, sleepOf } from './tcp-fixtures.ts';

/** Collects all bytes of the first connection. */
function receiver(load: Load): Promise<Buffer> {
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    netOf(load)
      .createServer((socket) => {
        socket.on('data', (chunk) => chunks.push(chunk));
        socket.on('end', () => resolve(Buffer.concat(chunks)));
      })
      .listen(7000);
  });
}

describe('bytes', () => {
  property([
    fc.record({
      writes: fc.array(fc.uint8Array({ minLength: 1, maxLength: 3000 }), { maxLength: 20 }),
      seed: fc.nat(),
      drop: fc.constantFrom(0, 50_000, 300_000),
      duplicate: fc.constantFrom(0, 200_000),
      reorder: fc.constantFrom(0, 300_000),
    }),
  ])('arrive once and in order, whatever the network does', async ({ writes, seed, ...knobs }) => {
    const sender = async (load: Load): Promise<Buffer> => {
      await sleepOf(load)(1);
      const socket = netOf(load).connect({ host: 'm1', port: 7000 });
      for (const bytes of writes) socket.write(bytes);
      socket.end();
      return Buffer.concat(writes);
    };
    const network = { ...knobs, reorderWindow: 50_000 };
    const run = () => simulated([receiver, sender], { seed: `${seed}`, network, within: 3600 });
    const { results, world } = await run();
    expect(results[0]!.equals(results[1]!)).toBe(true);
    const again = await run();
    expect(again.world.choices.hash).toBe(world.choices.hash);
  });
});
