/** Proves when several different snapshots for one follower are a finding. */
import { test } from 'vitest';
import { CatchUps } from '../../../sim/src/properties/catch-ups.ts';
import { expectViolation } from './violates.ts';

const STEP = {
  term: 1,
  shadow: { name: 'n1' },
  member: { diskFaults: 'none' },
};

/** The follower acknowledges `matchIndex` after each of four snapshots. */
function send({ storedBytes = 1_000, matchIndex = 8, answers = 1, moves = true }) {
  const catchUps = new CatchUps({
    config: { electionTimeoutMax: 100 },
    canonical: [{ entry: { data: new Uint8Array(100), configuration: null } }],
    world: { plan: { snapshot: { storedBytes } } },
  });
  let at = 0;
  const step = () => {
    at += 40;
    const followers = [{ id: 2, state: 'snapshot', snapshotOffset: moves ? at : 0 }];
    return { ...STEP, message: { at }, raft: { commitIndex: 9, status: () => ({ followers }) } };
  };
  for (const id of 'abcd') {
    catchUps.onFirstChunk(step(), { to: 2, term: 1, snapshot: { id, size: 1 } });
    for (let n = 0; n < answers; n += 1)
      catchUps.onAnswer(step(), { from: 2, success: true, matchIndex });
  }
}

test('a follower that stays behind must not get four snapshots', () => {
  expectViolation('S25', '4 different snapshots in a row', () => send({}));
});

test('a slow follower counts, but not one that stores nothing for many timeouts', () => {
  expectViolation('S25', '4 different snapshots in a row', () => send({ answers: 20 }));
  send({ answers: 20, moves: false });
});

test('the count begins again when the follower has caught up', () => send({ matchIndex: 9 }));

test('a leader whose log does not fit on its disk may send more', () => send({ storedBytes: 100 }));
