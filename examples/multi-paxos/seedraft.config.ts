/** The protocol's assumptions, rules and workload. `fuzz` and `protocol serve` both read this. */
import {
  defineConfig,
  defineProtocol,
  logsAgree,
  NOTHING_TO_CHECK,
  type ProtocolRule,
} from 'seedraft';
import { kv } from 'seedraft/check';
import { Member, type State } from './member.ts';
import { type Command, DRIFT, type Message } from './messages.ts';

function nameOf(record: unknown): string {
  const { command } = record as { command: Command };
  return command ? `operation ${command.operation}` : 'a no-op';
}

const durability: ProtocolRule<State, Message> = {
  name: 'durability',
  definition: 'A chosen command is on a majority of the disks.',
  watch: () => ({
    check({ members }, event) {
      if (event.type !== 'step') return NOTHING_TO_CHECK;
      const written = Object.entries(event.effects.persist?.records ?? {});
      const learned = written.filter(([key]) => key.startsWith('chosen '));
      for (const [key, record] of learned) {
        const [slot, command] = [key.slice('chosen '.length), nameOf(record)];
        const accepted = members.map(({ records }) => records.get(`accepted ${slot}`));
        const { length } = accepted.filter((one) => one && nameOf(one) === command);
        if (length > members.length / 2) continue;
        return `${event.member} learns ${command} in slot ${slot}, but it is on ${length} of ${members.length} disks`;
      }
      return learned.length > 0 || NOTHING_TO_CHECK;
    },
  }),
};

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
    rules: [logsAgree(({ log }) => log), durability],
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
