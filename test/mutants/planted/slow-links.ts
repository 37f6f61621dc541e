/** Planted bugs in the handling of partly received messages and their receipts. */

import type { Mutant } from '../mutant.ts';

const RECEIPTS = 'packages/core/src/receipts.ts';
const ON_RECEIPT = '  progress.sentAt = raft.now;\n';

export const slowLinks: readonly Mutant[] = [
  {
    id: 'BYTES-UNHEARD',
    title: "a follower's election timer runs on while its leader's message arrives",
    file: RECEIPTS,
    find: '    hearLeader(raft, from);\n',
    replace: '    if (raft.id < 0) hearLeader(raft, from);\n',
    expectedRule: 'S26',
    scenarios: ['links/large-value'],
    source: 'seedraft 0.6.0: one value of 3.9 MB caused eight elections at 20 Mbit/s',
  },
  {
    id: 'RECEIPT-UNHEARD',
    title: 'a leader steps down although its followers send receipts',
    file: RECEIPTS,
    find: `  progress.lastContact = raft.now;\n${ON_RECEIPT}`,
    replace: `  if (raft.id < 0) progress.lastContact = raft.now;\n${ON_RECEIPT}`,
    expectedRule: 'S26',
    scenarios: ['links/large-value'],
    source: 'dissertation, section 6.2: CheckQuorum counts only whole answers',
  },
  {
    id: 'FORWARD-UNHEARD',
    title: "a leader steps down while a follower's answers wait behind a forwarded command",
    file: RECEIPTS,
    find: '    if (progress !== null) progress.lastContact',
    replace: '    if (progress !== null && raft.id < 0) progress.lastContact',
    expectedRule: 'S26',
    scenarios: ['links/forwarded-value'],
    source: 'head-of-line blocking on the connection from a follower',
  },
  {
    id: 'TRICKLE',
    title: 'a leader that only trickles keeps its followers from an election',
    file: RECEIPTS,
    find: 'from === raft.id || rate < MIN_BANDWIDTH',
    replace: 'from === raft.id || rate < 1',
    also: [
      {
        file: 'packages/replica/src/arrival-meter.ts',
        find: 'rate < MIN_BANDWIDTH))',
        replace: 'rate < MIN_BANDWIDTH / 16))',
      },
    ],
    expectedRule: 'S13',
    scenarios: ['links/trickling-leader'],
    source: 'Slowloris: a timeout that any byte resets is no bound',
  },
  {
    id: 'BYTES-OF-THE-DEAD',
    title: 'the buffered bytes of a leader that is reported down delay its successor',
    file: RECEIPTS,
    find: '  return raft.lastLeaderContact === -Infinity;',
    replace: '  return raft.lastLeaderContact === -Infinity && raft.id < 0;',
    expectedRule: 'S26',
    scenarios: ['links/trickling-leader'],
    source: 'a kernel or a tunnel delivers what a process has sent before it ended',
  },
  {
    id: 'RECEIPT-CONFIRMS',
    title: 'a receipt confirms the round of a read',
    file: RECEIPTS,
    find: ON_RECEIPT,
    replace: `${ON_RECEIPT}  progress.ackedRound = raft.round;\n`,
    expectedRule: 'S16',
    scenarios: ['links/reads-behind-values'],
    source: 'dissertation, section 6.4: only answers to later heartbeats confirm a read',
  },
  {
    id: 'RECEIPT-PROMISES',
    title: 'a receipt extends the lease',
    file: RECEIPTS,
    find: ON_RECEIPT,
    replace: `${ON_RECEIPT}  progress.promisedUntil = raft.now + raft.config.electionTimeoutMin;\n`,
    expectedRule: 'S16',
    scenarios: ['links/reads-behind-values'],
    source: 'dissertation, section 6.4.1: a lease counts from the time of sending',
  },
  {
    id: 'NO-CREDIT-TO-PROBE',
    title: 'a client whose requests all wait behind a large entry cannot probe its leader',
    file: 'packages/client/src/engine/connection.ts',
    find: 'Math.floor(this.credits / RESERVE)',
    replace: 'Math.floor(0 / RESERVE)',
    expectedRule: 'S25',
    scenarios: ['links/busy-client'],
    source: 'seedraft 0.6.0: control traffic shared the credits of the requests',
  },
];
