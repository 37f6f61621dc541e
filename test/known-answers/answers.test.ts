import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { answers, FILE } from './answers.ts';

test('the random stream, plans and runs are the recorded ones (main.ts records new ones)', () => {
  expect(answers()).toEqual(JSON.parse(readFileSync(FILE, 'utf8')));
});
