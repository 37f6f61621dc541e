/**
 * Proves: KvMachine answers like its reference model, command by command, over any history of
 * commands, expiry, snapshots read during applies, and restores.
 */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { type KvCommand, KvMachine } from '../../packages/kv/src/index.ts';
import { KvModel, withoutReasons } from '../../sim/src/properties/kv-model.ts';
import { command } from './commands.ts';
import { at, digestText, drain, restored, stateOf } from './states.ts';

type MachineAction =
  | { readonly do: 'apply'; readonly command: KvCommand; readonly elapsed: number }
  | { readonly do: 'tick'; readonly elapsed: number }
  | { readonly do: 'freeze' }
  | { readonly do: 'pull'; readonly which: number; readonly times: number }
  | { readonly do: 'restart' };
const step: fc.Arbitrary<MachineAction> = fc.oneof(
  {
    weight: 20,
    arbitrary: fc.record({ do: fc.constant('apply' as const), command, elapsed: fc.nat(4) }),
  },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('tick' as const), elapsed: fc.nat(20) }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('freeze' as const) }) },
  {
    weight: 3,
    arbitrary: fc.record({ do: fc.constant('pull' as const), which: fc.nat(2), times: fc.nat(7) }),
  },
  { weight: 1, arbitrary: fc.record({ do: fc.constant('restart' as const) }) },
);

describe('against the reference model', () => {
  test('the same answers, deadlines and states over any history', async () => {
    await fc.assert(
      fc.property(fc.array(step, { minLength: 1, maxLength: 80, size: 'max' }), (steps) => {
        // One row per chunk, so that commands are applied in the middle of a snapshot's iteration.
        let machine = new KvMachine({ chunkBytes: 1 });
        const twin = new KvModel();
        const frozen: {
          chunks: Iterator<unknown>;
          got: unknown[];
          expected: string;
          digest: string;
        }[] = [];
        let index = 0;
        let time = 0;

        for (const s of steps) {
          if (s.do === 'apply' || s.do === 'tick') {
            time += s.elapsed;
            index += 1;
            machine.onTime(time, index);
            twin.onTime(time);
            if (s.do === 'apply') {
              const before = machine.size();
              const answer = machine.apply(s.command, at(index, time));
              if (machine.neverGrows(s.command)) {
                expect(machine.size()).toBeLessThanOrEqual(before);
              }
              expect(withoutReasons(answer)).toEqual(twin.apply(s.command, index, time));
            }
          } else if (s.do === 'freeze') {
            frozen.push({
              chunks: machine.snapshot(),
              got: [],
              expected: twin.state(),
              digest: digestText(machine),
            });
          } else if (s.do === 'pull') {
            const f = frozen[s.which];
            for (let i = 0; f !== undefined && i < s.times; i += 1) {
              const next = f.chunks.next();
              if (!next.done) f.got.push(next.value);
            }
          } else {
            machine = restored(drain(machine.snapshot()));
          }
          expect(machine.nextDeadline()).toBe(twin.nextDeadline());
        }

        expect(stateOf(machine)).toBe(twin.state());
        for (const f of frozen) {
          const back = restored([...f.got, ...drain(f.chunks)]);
          expect(stateOf(back)).toBe(f.expected);
          expect(digestText(back)).toBe(f.digest);
        }
      }),
      { numRuns: 250 },
    );
  });
});
