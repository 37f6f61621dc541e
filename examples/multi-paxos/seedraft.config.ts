/** The protocol's assumptions, rules and workload. `fuzz` and `protocol serve` both read this. */
import { defineConfig, defineProtocol, type ProtocolRule, violation } from 'seedraft';
import { kv } from 'seedraft/check';
import { Member, type State } from './member.ts';
import { type Command, DRIFT, type Message, type Proposal } from './messages.ts';

const nameOf = (command: Command): string =>
  command ? `operation ${command.operation}` : 'a no-op';

/** Creates a rule that is checked whenever a member learns the command of a slot. */
function whenLearned(
  name: string,
  definition: string,
  watch: () => (
    slot: string,
    command: string,
    disks: ReadonlyMap<string, unknown>[],
  ) => string | null,
): ProtocolRule<State, Message> {
  return {
    name,
    definition,
    watch() {
      const objection = watch();
      return {
        check({ members }, event) {
          if (event.type !== 'step') return false;
          const written = Object.entries(event.effects.persist?.records ?? {});
          const learned = written.filter(([key]) => key.startsWith('chosen '));
          for (const [key, record] of learned) {
            const slot = key.slice('chosen '.length);
            const command = nameOf((record as { command: Command }).command);
            const problem = objection(
              slot,
              command,
              members.map(({ records }) => records),
            );
            if (problem !== null)
              throw violation(
                name,
                `${event.member} learns ${command} in slot ${slot}, but ${problem}`,
              );
          }
          return learned.length > 0;
        },
      };
    },
  };
}

const agreement = whenLearned('agreement', 'All members learn the same command in a slot.', () => {
  const first = new Map<string, string>();
  return (slot, command) => {
    if (!first.has(slot)) first.set(slot, command);
    return first.get(slot) === command ? null : `${first.get(slot)} was chosen there`;
  };
});

const durability = whenLearned(
  'durability',
  'A chosen command is on a majority of the disks.',
  () => (slot, command, disks) => {
    const accepted = disks.map(
      (records) => records.get(`accepted ${slot}`) as Proposal | undefined,
    );
    const { length } = accepted.filter((one) => one && nameOf(one.command) === command);
    return length > disks.length / 2 ? null : `it is on ${length} of ${disks.length} disks`;
  },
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
    ],
    moments: ['elected', 'proposals recovered', 'leader outbid'],
    member: (ports) => new Member(ports),
    leads: ({ role }) => role === 'leader',
    rules: [agreement, durability],
    workload: () => ({
      next(draw) {
        const key = draw.pick(['a', 'b', 'c']);
        if (draw.chance(0.5)) return { f: 'get', input: { key }, readOnly: true };
        return {
          f: draw.pick(['put', 'append']),
          input: { key, value: `${draw.id};` },
          retry: true,
        };
      },
    }),
    model: kv(),
    recovers: 10_000,
  }),
});
