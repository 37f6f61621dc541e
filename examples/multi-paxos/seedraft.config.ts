/** The protocol's assumptions, rules and workload. `fuzz` and `protocol serve` both read this. */
import { defineConfig, defineProtocol, logRules } from 'seedraft';
import { kv } from 'seedraft/check';
import { Member, type State } from './member.ts';
import { type Command, DRIFT, type Message } from './messages.ts';

/** A chosen command, which has no ballot, or an accepted one. */
type Entry = { readonly command: Command; readonly ballot?: number };

const invariants = logRules<State, Message, Entry>(
  ({ role, promised, applied, accepted, chosen }) => ({
    term: promised,
    leads: role === 'leader',
    log: (slot) => (slot in chosen ? { command: chosen[slot]! } : accepted[slot]),
    first: 0,
    commit: applied - 1,
    durable: (records) => ({
      term: records.get('promised'),
      log: (slot) => records.get(`accepted ${slot}`),
    }),
    entryTerm: ({ ballot }) => ballot,
    entryValue: ({ command }) => command?.operation ?? null,
    messageTerm: (one) => (one.type === 'Promise' || one.type === 'Accepted' ? one.ballot : null),
    isVote: ({ type }) => type === 'Promise',
  }),
);

export default defineConfig({
  protocol: defineProtocol<Message, State>({
    name: 'Multi-Paxos',
    sizes: [3, 5],
    clockDriftBound: DRIFT,
    messages: [
      'Prepare',
      'Promise',
      'Accept',
      'Accepted',
      'Heartbeat',
      'Grant',
      'Chosen',
      'Reject',
      'Ask',
    ],
    sendsToSelf: true,
    moments: ['elected', 'proposals recovered', 'leader outbid'],
    member: (ports) => new Member(ports),
    leads: ({ role }) => role === 'leader',
    rules: [invariants],
    workload: () => ({
      next(draw) {
        const key = draw.pick(['a', 'b', 'c']);
        if (draw.chance(0.5)) return { f: 'get', input: { key }, readOnly: true };
        const f = draw.pick(['put', 'append']);
        return { f, input: { key, value: `${draw.id};` }, retry: true };
      },
    }),
    model: kv(),
    recovers: 10_000,
  }),
});
