/**
 * Published protocols with their classic bugs, and for each bug a seed that finds it with
 * `search: time`.
 */
import { chain, gossip, lease, paxos } from './small.ts';
import { viewstamped } from './viewstamped.ts';

export const PUBLISHED = [
  [
    'gossip, without a disk',
    gossip,
    { 'stops without news': 5012, 'refutes only higher versions': 5002 },
  ],
  [
    'chain replication, with roles',
    chain,
    {
      'the head does not wait for its disk': 5022,
      'the tail does not wait for its disk': 5004,
      'reads what is not durable': 5041,
      'trusts the order of messages': 5004,
    },
  ],
  [
    'a lease',
    lease,
    { 'ignores drift': 5555, 'grants right after a restart': 5005, 'counts from the grant': 5012 },
  ],
  [
    'Paxos',
    paxos,
    {
      'reuses a ballot': 5223,
      'counts old promises': 5037,
      'counts a promise twice': 5270,
      'takes any vote': 6445,
      'forgets its promise': 5547,
      'answers before its write': 5175,
      'accepts without promising': 7579,
    },
  ],
  [
    'Viewstamped Replication',
    viewstamped,
    {
      'takes the longest log': 5014,
      'keeps its own log': 5002,
      'skips recovery': 5002,
      'ignores the nonce': 5263,
      'recovers from the primary alone': 5114,
      'prepares during a view change': 5031,
      'keeps its tail in a state transfer': 5005,
      'reads locally': 5005,
      'executes a retry again': 5003,
      'accepts a repeated StartView': 5699,
      'votes while recovering': 5004,
      'counts a vote twice': 5396,
    },
  ],
];
