/**
 * Proves that a packed recording is shorter and has the same content, also as JSON.
 */

import { expect, test } from 'vitest';
import {
  packRecording,
  type Recording,
  readScenario,
  record,
  scenarioToPlan,
  unpackRecording,
} from '../../../sim/src/index.ts';

const read = readScenario({
  name: 'packed',
  cluster: { voters: 3 },
  network: { drop: '5%', duplicate: '5%' },
  workload: { for: '1s', clients: 2, rate: 40 },
  faults: [{ at: '500ms', crash: 'leader', restart: '100ms' }],
  liveness: false,
});
if (!read.ok) throw new Error(read.problems[0]?.message);
const { recording } = record(scenarioToPlan(read.scenario, '5'));
const plain = (value: unknown): unknown => JSON.parse(JSON.stringify(value));

test.each([
  ['a whole one', recording],
  ['an empty one', { ...recording, events: [], messages: [], states: [] }],
] as const)('%s survives a round trip', (_, given: Recording) => {
  const packed = plain(packRecording(given)) as ReturnType<typeof packRecording>;
  expect(plain(unpackRecording(packed))).toEqual(plain(given));
});

test('a packed recording is at most two thirds of the size, before compression', () => {
  const length = (value: unknown): number => JSON.stringify(value).length;
  expect(length(packRecording(recording))).toBeLessThan((2 / 3) * length(recording));
});
