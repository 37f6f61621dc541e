/** Proves where traffic-cut strikes, what both ends then see, and that random faults use it. */

import { expect, test } from 'vitest';
import { record, relevantPast, run } from '../../sim/src/index.ts';
import { recorderOf } from './recorded.ts';

const { play } = await recorderOf('cuts/seedraft.config.js');

function cut(parameters: object) {
  const faults = [{ 'traffic-cut': parameters }];
  const { recording } = play({ workload: { for: '1s', clients: 1, rate: 100 }, faults });
  const lines = recording.events.flatMap(({ did }) => did.map(({ line }) => line));
  return {
    outputs: recording.operations.map(({ output }) => output),
    second: lines.flatMap((line) => /prints: \/2 (\w+)/.exec(line)?.[1] ?? []).join(),
    told: recording.faults.findLast(({ name }) => name === 'traffic-cut').sentence,
  };
}

test.each([
  ['request', 'before', 'reset', '', 'read ECONNRESET'],
  ['request', 'within', 'reset', 'broke', 'read ECONNRESET'],
  ['request', 'after', 'reset', 'arrived', 'read ECONNRESET'],
  ['request', 'after', 'drop', 'arrived', 'timeout'],
  ['response', 'before', 'reset', 'arrived', 'read ECONNRESET'],
  ['response', 'before', 'close', 'arrived', 'socket hang up'],
  ['response', 'within', 'close', 'arrived', 'a part'],
])('the second %s is cut %s it, by %s', (message, when, how, atServer, atClient) => {
  const { outputs, second } = cut({ message, nth: 2, when, how });
  expect([second, outputs]).toEqual([atServer, ['all', atClient, 'all', 'all']]);
});

test('a streamed response is one message, and a cut tells where it struck', () => {
  const within = cut({ matching: 'POST /stream', how: 'close' });
  expect(within.outputs).toEqual(['all', 'all', 'a part', 'all']);
  expect(within.told).toMatch(
    /^a connection from client-1 to app-1:80 is closed within the response to POST \/stream, after \d+ of \d+ bytes$/,
  );
  expect(cut({ nth: 3, when: 'after' }).outputs.slice(0, 3)).toEqual(['all', 'all', 'all']);
  expect(cut({ nth: 4, when: 'before' }).told).toContain('before the response to POST /4');
});

test('a cut whose message never comes is reported as such', () => {
  expect(() => cut({ nth: 5 })).toThrow(/never struck.*waiting/);
});

test('a cut spares the servers that are not its target', () => {
  expect(cut({ target: 'app-1', how: 'close' }).outputs[0]).toBe('a part');
  expect(() => cut({ target: 'unused-1' })).toThrow(/never struck/);
});

test('random faults find a client that hangs when a response breaks, and explain it', async () => {
  const { planOf, system } = await recorderOf('cuts/careless.config.js');
  const plans = Array.from({ length: 20 }, (_, at) => planOf({ swarm: 'all' }, at + 1));
  const failing = plans.find((plan) => run(plan, { own: system }).rule === 'ANSWERED');
  const { steps } = relevantPast(record(failing, { own: system }).recording);
  expect(steps.map(({ why }) => why).join('\n')).toMatch(
    /traffic-cut: .* within the response to GET \//,
  );
});
