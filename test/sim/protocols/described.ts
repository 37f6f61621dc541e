/** The test protocols that replicate a log, with `logRules` in place of their own rules. */
import { logRules } from 'seedraft';
import { kafka } from './famous/kafka.ts';
import { logOnDisk } from './famous/member.ts';
import { raft, raftWithChanges } from './famous/raft.ts';
import { zab } from './famous/zab.ts';
import { PUBLISHED } from './published.ts';

const ofRaft = logRules(
  ({ role, term, commit, log, voters }) => ({
    term,
    leads: role === 'leader',
    log,
    commit,
    voters,
    durable: (records) => ({ term: records.get('vote')?.term, log: logOnDisk(records) }),
    entryTerm: (entry) => entry.term,
    entryVoters: (entry) => entry.voters,
    messageTerm: ({ type, term }) => (type === 'Rejected' ? null : term),
    isVote: ({ type }) => type === 'Vote',
  }),
  { also: 'raft' },
);

const ofZab = logRules(
  ({ role, accepted, commit, log }) => ({
    term: accepted,
    leads: role === 'leading',
    log,
    commit,
    durable: (records) => ({ term: records.get('acceptedEpoch'), log: logOnDisk(records) }),
    entryTerm: (entry) => entry.epoch,
    messageTerm: ({ epoch }) => epoch,
    isVote: ({ type }) => type === 'AckEpoch',
  }),
  { also: ['leader-completeness', 'leader-append-only', 'log-matching'] },
);

const ofKafka = logRules(
  ({ leads, epoch, isr, commit, log }) =>
    log === undefined
      ? null
      : {
          term: epoch,
          leads,
          log,
          commit,
          voters: isr,
          quorum: isr.length,
          durable: (records) => ({ log: logOnDisk(records) }),
          entryTerm: (entry) => entry.epoch,
        },
  { also: ['leader-completeness', 'leader-append-only', 'log-matching'] },
);

const ofViewstamped = logRules(
  ({ view, leads, log, commit, isRecovering }) =>
    isRecovering ? null : { term: view, leads, log, commit, quorum: 'majority' },
  { also: ['leader-completeness', 'leader-append-only'] },
);

const [, viewstamped, mistakes] = PUBLISHED.find(([name]) => name === 'Viewstamped Replication');

const described = ({ create, ...protocol }, rules) => ({
  ...protocol,
  create: (mistake) => ({ ...create(mistake), rules: [rules] }),
});

export const DESCRIBED = [
  described(raft, ofRaft),
  described(raftWithChanges, ofRaft),
  described(zab, ofZab),
  described(kafka, ofKafka),
  described({ name: 'Viewstamped Replication', create: viewstamped, mistakes }, ofViewstamped),
];
