/** Proves that a lone member starts from states that a power cut may leave, and loses no write. */
import { expect, test } from 'vitest';
import { hasProgram } from '../deploy/required.ts';
import { smoke } from '../tools/smoke.ts';

test.skipIf(!hasProgram('strace', 'strace'))('power-cuts', async () => {
  const { states, lives } = (await smoke('power-cuts', '--json')).json();
  expect({ states, lives }).toEqual({ states: 48, lives: 6 });
});
