/** Proves that a leader does not resend entries for each of many late answers. */
import { expect, test } from 'vitest';
import { Subject } from './subject.ts';

/** A leader whose follower has acknowledged entry 1 of 6. `answer` returns the entries it causes. */
function leaderWithOpenEntries() {
  const subject = new Subject();
  subject.elect(2);
  subject.acknowledge(2, 1);
  for (let id = 1; id <= 5; id += 1) subject.propose(id);
  subject.persisted();
  const { round } = subject.wait(subject.raft.state().config.heartbeatInterval).messages[0];
  const answer = (fields) => {
    const zeros = {
      matchIndex: 0,
      rejectedIndex: 0,
      conflictIndex: 0,
      conflictTerm: 0,
      promise: 0,
    };
    const reply = { type: 'AppendEntriesReply', from: 2, lastIndex: 1, round, ...zeros, ...fields };
    return subject.ask(reply).messages.filter(({ to, entries }) => to === 2 && entries.length > 0);
  };
  const state = () => subject.raft.status().followers[0].state;
  return { answer, state, round };
}

test('refusals between old acknowledgements cause one probe, which a current answer ends', () => {
  const { answer, state, round } = leaderWithOpenEntries();
  const sent = [2, 3, 4, 5].flatMap((rejectedIndex) => [
    ...answer({ success: false, rejectedIndex, conflictIndex: 1, conflictTerm: 1 }),
    ...answer({ success: true, matchIndex: 1, round: round - 1 }),
  ]);
  expect([sent.length, state()]).toEqual([1, 'probe']);
  answer({ success: true, matchIndex: 1 });
  expect(state()).toBe('replicate');
});

test('late refusals of a member that acknowledges again cause one probe', () => {
  const { answer, state, round } = leaderWithOpenEntries();
  const holds = { success: false, rejectedIndex: 1, conflictIndex: 1, conflictTerm: 1 };
  const states = [1, 2, 3].map(() => {
    answer({ success: true, matchIndex: 1 });
    answer({ ...holds, round: round - 1 });
    return state();
  });
  expect(states).toEqual(['probe', 'replicate', 'replicate']);
  answer(holds);
  expect(state()).toBe('probe');
});
