/**
 * Proves: at every feature level that both support, members of the previous release and of this version hold the same
 * state after the same log, bit for bit. Every entry has the same bytes, outcome and digest, and
 * each version reads the other's snapshots.
 */

import * as fc from 'fast-check';
import { crc32c } from 'seedraft/codec';
import { expect, test } from 'vitest';
import { atomic, KvMachine, meets, transact } from '../../packages/kv/src/index.ts';
import { encodeRaise, encodeRequest } from '../../packages/replica/src/contract/envelope.ts';
import { HISTORY_LEVEL, LEVELS } from '../../packages/replica/src/contract/levels.ts';
import { ClusterTime } from '../../packages/replica/src/sessions/cluster-time.ts';
import { ReplicatedState } from '../../packages/replica/src/state/state.ts';
import { command, MALFORMED, single } from '../kv/commands.ts';
import { importReleased, releasedBuild } from './build.ts';

async function modulesOf(folder: string) {
  const files = ['state/state', 'contract/envelope', 'sessions/cluster-time'].map(
    (name) => `packages/replica/dist/${name}.js`,
  );
  const modules = [...files, 'packages/kv/dist/index.js'].map((file) =>
    importReleased(folder, file),
  );
  return Object.assign({}, ...(await Promise.all(modules)));
}

const spot = fc.constantFrom('', 'a', 'b');
const elements = fc.array(fc.constantFrom('x', 'y', 'é', Uint8Array.of(7)), { maxLength: 3 });
const reserved = fc.record({
  capacity: fc.constantFrom(1, 20),
  error: fc.constantFrom(0.1, 0.01),
  fixed: fc.boolean(),
});
const sketch = fc.oneof(
  fc.tuple(fc.constantFrom('hllAdd', 'bloomAdd', 'bloomHas'), spot, spot, elements),
  fc.tuple(
    fc.constantFrom('hllMerge', 'bloomMerge', 'hllCount'),
    spot,
    fc.constantFrom('a', 'b'),
    fc.array(spot, { maxLength: 2 }),
  ),
  fc.tuple(fc.constant('bloomReserve'), spot, spot, reserved),
  fc.tuple(fc.constant('bloomInfo'), spot, spot),
);
/** The reasons why they are refused are part of the state too: sessions remember them. */
const malformed = fc.constantFrom(...MALFORMED.map(([, one]) => one));
/** Commands that mean something else, or become valid, at level 6. */
const ofLevel6 = fc.oneof(
  fc.array(single, { maxLength: 4 }).map((steps) => atomic([], steps)),
  fc.constantFrom(meets([]), transact([['', 'a', ['absentSince', 1]]], [])),
);
const commands = fc.oneof(
  { weight: 8, arbitrary: command },
  { weight: 2, arbitrary: sketch },
  { weight: 2, arbitrary: ofLevel6 },
  { weight: 3, arbitrary: malformed },
);

const inSession = fc.record({
  sessionId: fc.constantFrom(0, 2, 3, 4),
  sequence: fc.integer({ min: 1, max: 9 }),
  firstIncomplete: fc.integer({ min: 1, max: 3 }),
});
const request = fc.oneof(
  {
    weight: 2,
    arbitrary: fc.record({
      type: fc.constant('OpenSession'),
      timeout: fc.integer({ min: 1, max: 60 }),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      type: fc.constant('CloseSession'),
      sessionId: fc.integer({ min: 2, max: 4 }),
    }),
  },
  {
    weight: 12,
    arbitrary: fc
      .tuple(inSession, commands)
      .map(([place, one]) => ({ type: 'Command', ...place, command: one })),
  },
  {
    weight: 3,
    arbitrary: fc
      .tuple(inSession, fc.array(commands, { maxLength: 4 }))
      .map(([place, some]) => ({ type: 'Batch', ...place, commands: some })),
  },
);
const step = fc.record({
  request,
  elapsed: fc.nat(9),
  // Each continues from the other's snapshot.
  exchanges: fc.nat(15).map((dice) => dice === 0),
});

const configuration = { members: [], outgoing: null, autoLeave: false, highestId: 1 };
const ours = () =>
  new ReplicatedState(new KvMachine(), new ClusterTime(0), configuration, undefined);
const theirs = (old): ReplicatedState =>
  new old.ReplicatedState(new old.KvMachine(), new old.ClusterTime(0), configuration, undefined);

function bytesOf(state: ReplicatedState): Uint8Array {
  const pieces: Uint8Array[] = [];
  const frozen = state.freeze();
  for (let next = frozen.next(); !next.done; next = frozen.next()) pieces.push(next.value);
  return Uint8Array.from(Buffer.concat(pieces));
}

function entryOf(index: number, data: Uint8Array) {
  const checksum = crc32c(data);
  return { index, term: 1, kind: 'command', configuration: null, data, checksum } as const;
}

const levels = LEVELS.map(({ level }) => level);

test.for(levels)('the same log gives the same state at level %i', async (level, { skip }) => {
  const released = await releasedBuild();
  if (released === null) skip();
  const old = await modulesOf(released);
  const seen = new Set<string>();
  await fc.assert(
    fc.property(fc.array(step, { minLength: 1, maxLength: 60, size: 'max' }), (steps) => {
      let [one, other] = [ours(), theirs(old)];
      const fork = level >= HISTORY_LEVEL ? (['history', '', 0, 1] as const) : undefined;
      const raise = encodeRaise(level, 0, fork);
      expect(old.encodeRaise(level, 0, fork)).toEqual(raise);
      for (const state of [one, other]) state.apply(entryOf(1, raise), 0, false);
      expect([one.level, other.level]).toEqual([level, level]);

      let now = 0;
      steps.forEach(({ request: asked, elapsed, exchanges }, at) => {
        now += elapsed;
        const data = encodeRequest(asked as never, now);
        expect(old.encodeRequest(asked, now)).toEqual(data);
        if (data === null) return;

        const entry = entryOf(at + 2, data);
        const { refused, value } = one.apply(entry, 0, false);
        const theirOutcome = other.apply(entry, 0, false);
        expect([theirOutcome.refused, theirOutcome.value]).toEqual([refused, value]);
        expect(other.digest()).toEqual(one.digest());
        expect(other.nextDeadline).toBe(one.nextDeadline);
        seen.add(refused ?? (value as { status?: string } | null)?.status ?? typeof value);
        if (!exchanges) return;

        const bytes = bytesOf(one);
        expect(bytesOf(other)).toEqual(bytes);
        const { index, term } = one;
        const about = {
          id: 's',
          lastIncludedIndex: index,
          lastIncludedTerm: term,
          configuration,
          configurationIndex: 0,
          size: bytes.length,
          checksum: crc32c(bytes),
        };

        const digest = one.digest();
        [one, other] = [ours(), theirs(old)];
        one.restore(about, [bytes], 0);
        other.restore(about, bytes, 0);
        expect(one.digest()).toEqual(digest);
        expect(other.digest()).toEqual(digest);
      });
    }),
    { numRuns: 150 },
  );
  // Commands that did something, reads, refusals by the machine and by sessions: all were compared.
  for (const status of ['stored', 'found', 'refused', 'done', 'SESSION_EXPIRED', 'contained']) {
    expect(seen).toContain(status);
  }
});
