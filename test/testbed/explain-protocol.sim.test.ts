/**
 * Proves `explain` for a custom protocol: a planted bug in two-phase commit is explained by the
 * events that cause it, and by no other transaction's. A recording matches the run, uses the
 * protocol's own terms and does not affect the run. Other kinds of failure have a causal past too.
 */

import { describe, expect, test } from 'vitest';
import {
  explain,
  explanationNdjson,
  explanationText,
} from '../../packages/testbed/src/reporters/explanation.ts';
import {
  defineProtocol,
  type Protocol,
  packRecording,
  type Recording,
  readScenario,
  record,
  relevantPast,
  run,
  type ScenarioInput,
  scenarioToPlan,
  stateAt,
  subjectOf,
  unpackRecording,
  violation,
} from '../../sim/src/index.ts';
import { hastyPlan, hastyProtocol, soundProtocol } from './hasty.ts';

const { result, recording } = record(hastyPlan(), { own: hastyProtocol });
const whys = (of: Recording) => relevantPast(of).steps.map(({ why }) => why);

function recorded(own: Protocol, scenario: Omit<ScenarioInput, 'name'>, seed = '1'): Recording {
  const read = readScenario({ name: 'own', ...scenario });
  if (!read.ok) throw new Error(read.problems[0]?.message);
  return record(scenarioToPlan(read.scenario, seed, subjectOf(own)), { own }).recording;
}

describe('a recording of a protocol', () => {
  test('changes nothing in the run', () => {
    expect(result.hash).toBe(run(hastyPlan(), { own: hastyProtocol }).hash);
    expect(result.sentence).toBe('n2 is told to Abort transaction 2, and n3 was told to Commit it');
  });

  test("uses the protocol's own terms, and has the outcome of every message", () => {
    const { header, messages, events } = recording;
    expect(header.protocol).toEqual({
      name: 'two-phase commit',
      messages: ['Prepare', 'Vote', 'Commit', 'Abort', 'Ask'],
      definition: 'No participant is told to commit what another is told to abort.',
    });
    expect(header.about).toMatchObject({ members: ['n2', 'n3'], terms: [], indexes: [] });
    expect(events.length).toBe(result.events);
    const commits = messages.filter(({ type }) => type === 'Commit');
    expect(commits.map(({ to, detail, lost }) => [to, detail, lost?.reason])).toEqual([
      ['n2', '{"tx":2}', 'dropped'],
      ['n3', '{"tx":2}', undefined],
    ]);
    for (const { deliveredAt, lost, arrivesAt } of messages) {
      expect(deliveredAt !== null || lost !== null || arrivesAt !== null).toBe(true);
    }
  });

  test('has what members show and what their disks hold, at any moment', () => {
    const committing = recording.messages.find(({ type }) => type === 'Commit')?.sentBy ?? -1;
    const crash = recording.events.find(({ did }) => did.some(({ type }) => type === 'down'))!;
    const coordinator = (event: number) => stateAt(recording, event).get('n1');
    expect(coordinator(committing)).toMatchObject({
      status: 'up',
      role: 'leader',
      own: { fields: { role: '"coordinator"', committed: 'Set {"2"}' }, records: {} },
    });
    expect(coordinator(crash.number)).toMatchObject({ status: 'down', own: { fields: {} } });
    const last = stateAt(recording, Infinity);
    expect(last.get('n1')?.own?.fields).toMatchObject({ committed: 'Set {}' });
    const { who, thing } = JSON.parse(last.get('n2')!.own!.records['tx 2']!);
    expect(last.get('n3')?.own?.records).toMatchObject({ [thing]: `"${who}"` });
    expect(thing).toMatch(/^seat \d$/);
  });

  test('is unchanged by packing and unpacking', () => {
    expect(unpackRecording(JSON.parse(JSON.stringify(packRecording(recording))))).toEqual(
      JSON.parse(JSON.stringify(recording)),
    );
  });
});

test('shows whether a write in flight at a crash was kept or lost', () => {
  const outcomesOf = (disk: 'kept' | 'dropped') => {
    const crash = { target: 'n2', disk, when: 'persist-pending', restart: '10ms' } as const;
    const { events } = recorded(soundProtocol, {
      cluster: { voters: 3 },
      workload: { for: '2s', rate: 60 },
      liveness: false,
      faults: [200, 600, 1000].map((at) => ({ at: `${at}ms`, crash })),
    });
    const actions = events.flatMap(({ did }) => did);
    return new Set(actions.flatMap((action) => (action.type === 'write' ? [action.fate] : [])));
  };
  expect(outcomesOf('kept')).toEqual(new Set(['durable', 'kept']));
  expect(outcomesOf('dropped')).toEqual(new Set(['durable', 'undone']));
});

describe('the planted bug', () => {
  test('is explained by its own events', () => {
    const reported = whys(recording).join('\n');
    expect(reported).toMatch(
      /n1 answers operation \d+: "booked"; n1 begins to write {"2":"commit"}, which was lost when the member went down; n1 sends Commit to n2 \(lost on the way\), n3/,
    );
    expect(reported).toMatch(/disk-error: the next write of n1 fails/);
    expect(reported).toMatch(/n3 receives Commit {"tx":2} from n1/);
    expect(reported).toMatch(/n1 starts from its disk/);
    expect(reported).toMatch(/n1 receives Ask {"tx":2} from n2; n1 sends Abort to n2/);
    expect(whys(recording).at(-1)).toMatch(/^here the rule is broken: n2 receives Abort {"tx":2}/);
    expect(reported).not.toMatch(/"tx":[013-9]/);
  });

  test('is printed as the rule, a paragraph and a table', () => {
    const text = explanationText(explain(recording, false), true);
    expect(text).toMatch(/^.*FAIL.* n2 is told to Abort transaction 2/);
    expect(text).toContain(`atomicity: hasty, seed ${recording.header.seed}`);
    expect(text).toContain('No participant is told to commit what another is told to abort.');
    expect(text.replaceAll('\n', ' ')).toContain(
      'n2 is told to Abort transaction 2, and n3 was told to Commit it: that breaks atomicity.',
    );
    expect(text).toMatch(/#\d+ +0\.\d+ +.*n1->n2 Prepare#/);
  });

  test('--all is its whole causal past, closed under causes', () => {
    const lines = explanationNdjson(explain(recording, true))
      .split('\n')
      .map((line) => JSON.parse(line) as { event: number; causes: number[] });
    const known = new Set(lines.map(({ event }) => event));
    for (const { causes } of lines) for (const cause of causes) expect(known).toContain(cause);
    expect(lines.length).toBeGreaterThan(relevantPast(recording).steps.length);
    expect(lines.at(-1)?.event).toBe(recording.header.violation);
  });
});

describe('other failures', () => {
  const short = { cluster: { voters: 3 }, workload: { for: '1s' }, liveness: false } as const;

  test('a model violation is explained by the operations that it names', () => {
    const model = {
      ...soundProtocol.model!,
      name: 'nobody gets anything',
      step: () => null,
    } as unknown as NonNullable<Protocol['model']>;
    const judged = recorded({ ...soundProtocol, model }, short);
    expect(judged.header).toMatchObject({ rule: 'LIN', isJudgedAtEnd: true });
    expect(judged.header.about.operations.length).toBeGreaterThan(0);
    expect(whys(judged).join('\n')).toMatch(/c\d+ learns from n\d of operation \d+/);
  });

  test('an exception in a member is explained by its input', () => {
    const member: Protocol['member'] = (ports) => {
      const real = soundProtocol.member(ports);
      return {
        state: () => real.state(),
        step(input) {
          if (input.type === 'Receive' && input.message.type === 'Commit') {
            throw new Error('no idea what to do');
          }
          return real.step(input);
        },
      };
    };
    const broken = recorded({ ...soundProtocol, member }, short);
    expect(broken.header).toMatchObject({ rule: 'S22', isJudgedAtEnd: false });
    expect(whys(broken).at(-1)).toMatch(/^here the rule is broken: n\d receives Commit/);
    expect(whys(broken).join('\n')).toMatch(/n1 sends Commit to n2/);
  });

  test("a recovery failure is explained by each member's state and pending requests", () => {
    const mute: Protocol['member'] = () => ({ step: () => undefined, state: () => ({ mute: 1 }) });
    const stuck = recorded({ ...soundProtocol, member: mute }, { ...short, liveness: true });
    expect(stuck.header).toMatchObject({ verdict: 'liveness', rule: 'recovers' });
    const text = explanationText(explain(stuck, false));
    expect(text).toMatch(/n1 +up, mute 1/);
    expect(text).toMatch(/c\d+ +since #\d+ +waits for operation \d+ \(\w+\), last sent to n\d/);
  });

  test('a failure whose message names no subject is explained by all events', () => {
    const rule = {
      name: 'silence',
      definition: 'Nobody asks.',
      watch: () => ({
        check(_: unknown, event: { type: string; input?: { type: string } }) {
          if (event.type === 'step' && event.input?.type === 'Tick') {
            throw violation('silence', 'somebody asks');
          }
          return true;
        },
      }),
    };
    const dull = recorded(
      { ...soundProtocol, rules: [rule] as Protocol['rules'] & {} },
      {
        ...short,
        network: { drop: '40%' },
      },
    );
    expect(dull.header.rule).toBe('silence');
    expect(whys(dull).length).toBeGreaterThan(1);
    expect(whys(dull).at(-1)).toMatch(/^here the rule is broken/);
  });
});

describe('gossip: members send their whole state again and again', () => {
  type Entries = Record<string, { readonly second: number; readonly value: string }>;
  /**
   * A last-write-wins protocol whose timestamps are whole seconds. If two writes have the same
   * timestamp, each member keeps the one that it heard of first.
   */
  const gossip = defineProtocol<{ type: 'Gossip'; entries: Entries }, Entries>({
    name: 'newest write wins',
    members: [3, 3],
    messages: ['Gossip'],
    member: ({ name, members }) => {
      const entries: Entries = {};
      const others = members.filter((member) => member !== name);
      return {
        step(input) {
          if (input.type === 'Receive') {
            for (const [key, entry] of Object.entries(input.message.entries)) {
              if (entry.second > (entries[key]?.second ?? -1)) entries[key] = entry;
            }
          } else if (input.type === 'Request') {
            const [key, value] = input.request.input as [string, string];
            entries[key] = { second: Math.floor(input.at / 1000), value };
            return { replies: [{ request: input.request.id, output: null }] };
          }
          if (input.type !== 'Start' && input.type !== 'Tick') return undefined;
          const message = { type: 'Gossip', entries: { ...entries } } as const;
          return { deadline: input.at + 100, send: others.map((to) => ({ to, message })) };
        },
        state: () => ({ ...entries }),
      };
    },
    rules: [
      {
        name: 'agreement',
        definition: 'After two seconds members agree on every key.',
        watch: () => ({
          check({ now, members }) {
            const [first, ...others] = members.map(({ state }) => state ?? {});
            for (const [key, { second, value }] of Object.entries(first!)) {
              const other = others.find((entries) => entries[key] && entries[key].value !== value);
              if (other === undefined || now < (second + 3) * 1e6) continue;
              throw violation(
                'agreement',
                `${key} is ${value} here and ${other[key]!.value} there`,
              );
            }
            return true;
          },
        }),
      },
    ],
    workload: () => ({
      next: ({ id }) => ({ f: 'set', input: [`k${Math.floor(id / 2)}`, `v${id}`] }),
    }),
  });
  const broken = recorded(gossip as unknown as Protocol, {
    workload: { for: '4s' },
    liveness: false,
  });
  const [, one = '', other = ''] = /(v\d+) here and (v\d+) there/.exec(broken.header.sentence!)!;

  test('the requests that wrote what the rule names come first', () => {
    const [first, ...more] = whys(broken);
    expect(first).toMatch(new RegExp(`begins operation .*"(${one}|${other})"`));
    expect(more.join('\n')).toMatch(new RegExp(`begins operation .*"(${one}|${other})"`));
    const reported = explanationText(explain(broken, false), true).replaceAll('\n', ' ');
    expect(reported).toMatch(
      /^.*? 3 members and 4 clients\. At \S+ s c\d begins operation \d+ \(set/,
    );
  });

  test('each member is shown receiving them once, and other gossip is one line with a count', () => {
    for (const value of [one, other]) {
      const heard = whys(broken).filter((why) => new RegExp(`first hears of .*${value}`).test(why));
      expect(heard).toHaveLength(2);
    }
    const again = whys(broken).filter((why) => /receives Gossip .* again \(/.test(why));
    expect(again).toHaveLength(1);
    expect(again[0]).toMatch(/\((\d{2,}) times more, the last in event #\d+\)$/);
  });
});
