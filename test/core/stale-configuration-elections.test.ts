/** Elections among members that do not all know the latest configuration. */
import { expect, it } from 'vitest';
import { Subject } from './subject.ts';

const ask = (from: number, lastLogIndex: number) =>
  ({ type: 'RequestVote', from, term: 2, lastLogIndex, lastLogTerm: 1, transfer: false }) as const;

it.each([
  ['a better candidate that comes too late delays the next election', 9, true],
  ['one with the same log does not', 1, false],
])('%s', (_, lastLogIndex, delays) => {
  const subject = new Subject({ term: 1, log: [1] });
  subject.ask(ask(2, 1));
  const before = subject.raft.electionDeadline;
  subject.wait(20);
  subject.ask(ask(3, lastLogIndex));
  expect(subject.raft.votedFor).toBe(2);
  expect(subject.raft.electionDeadline - before).toBe(delays ? 20 : 0);
});

it.each([
  ['of this term', 0],
  ['of an older term', 1],
])('a better candidate %s gets more time after many failed elections', (_, behind) => {
  const subject = new Subject({ term: 1, log: [1], config: { preVote: false } });
  const timeOut = () => subject.wait(subject.raft.electionDeadline - subject.now);
  for (let n = 0; n < 8; n += 1) {
    timeOut();
    subject.persisted();
  }
  const timeout = subject.raft.electionDeadline - subject.now;
  subject.ask({ ...ask(3, 9), term: subject.raft.currentTerm - behind });
  expect(subject.raft.electionDeadline - subject.now).toBe(4 * timeout);
});
