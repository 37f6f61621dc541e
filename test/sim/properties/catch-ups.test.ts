/** Proves when several different snapshots for one follower are a finding. */
import { test } from 'vitest';
import { CatchUps } from '../../../sim/src/properties/catch-ups.ts';
import { expectViolation } from './violates.ts';

const STEP = {
  term: 1,
  shadow: { name: 'n1' },
  message: { at: 0 },
  member: { diskFaults: 'none' },
  raft: { commitIndex: 9 },
};

/** The follower acknowledges `matchIndex` after each of four snapshots. */
function send({ storedBytes = 1_000, matchIndex = 8 }) {
  const catchUps = new CatchUps({
    config: { electionTimeoutMax: 100 },
    canonical: [{ entry: { data: new Uint8Array(100), configuration: null } }],
    world: { plan: { snapshot: { storedBytes } } },
  });
  for (const id of 'abcd') {
    catchUps.onFirstChunk(STEP, { to: 2, term: 1, snapshot: { id, size: 1 } });
    catchUps.onAnswer(STEP, { from: 2, success: true, matchIndex });
  }
}

test('a follower that stays behind must not get four snapshots', () => {
  expectViolation('S25', '4 different snapshots in a row', () => send({}));
});

test('the count begins again when the follower has caught up', () => send({ matchIndex: 9 }));

test('a leader whose log does not fit on its disk may send more', () => send({ storedBytes: 100 }));
