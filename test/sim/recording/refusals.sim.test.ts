/**
 * The explanation of a liveness failure names the refusal that was repeated until the end: who
 * refused what, how often, and why. It also names the operations that clients still wait for.
 */
import { readFileSync } from 'node:fs';
import { parseScenario } from 'seedraft';
import { expect, test } from 'vitest';
import {
  readScenario,
  record,
  relevantPast,
  scenarioToPlan,
  subjectOf,
  whoWaits,
} from '../../../sim/src/index.ts';
import { repeatedRefusal } from '../../../sim/src/recording/diagnosis/refusals.ts';
import { importWithBug } from '../../tools/planted.ts';
import { echo } from '../counter-protocol.ts';

async function recordedWith(bug: string, scenario: string) {
  const sim = (await importWithBug(bug)) as { record: typeof record };
  const file = new URL(`../../../scenarios/${scenario}.yaml`, import.meta.url);
  const read = parseScenario(readFileSync(file, 'utf8'));
  if (!read.ok) throw new Error(read.problems[0]?.message);
  return sim.record(scenarioToPlan(read.scenario, '1')).recording;
}

test('a write that is never committed is shown with its client', async () => {
  const recording = await recordedWith('WINDOW', 'replication/narrow-pipes');
  expect(recording.header.rule).toBe('L2');
  expect(whoWaits(recording).at(-1).what).toMatch(/^waits for operation \d+ \(put\)$/);
  const whys = relevantPast(recording).steps.map(({ why }) => why);
  expect(whys.join('\n')).toMatch(/^c\d+ begins operation \d+ \(put/m);
});

test('a vote that is refused in every election is explained with the ends of both logs', async () => {
  const { header } = await recordedWith('IN-THE-WAY', 'regressions/learner-in-the-way');
  expect(header.rule).toBe('L1');
  expect(header.cause).toMatch(
    /^Likely cause: n4 refused n1 its vote \d\d times, since its own log ends at 4@2 and that of n1 at 3@1\.$/,
  );
});

test('repeatedly refused entries are explained with their predecessor', () => {
  const messages = Array.from({ length: 12 }, (_, event) => {
    const [from, to] = event % 2 === 0 ? ['n1', 'n2'] : ['n2', 'n1'];
    const type = event % 2 === 0 ? 'AppendEntries' : 'AppendEntriesReply';
    const facts = event % 2 === 0 ? { prevIndex: 7, prevTerm: 3 } : { success: false };
    return { from, to, type, facts, sentBy: event, deliveredAt: event + 1 };
  });
  const log = { from: 0, runs: [{ first: 1, last: 5, term: 2 }] };
  const recording = {
    header: { liveness: { event: 0 } },
    faults: [],
    messages,
    states: [{ event: 0, member: 'n2', set: { log } }],
  };
  expect(repeatedRefusal(recording)).toBe(
    'Likely cause: n2 refused the entries of n1 6 times, since those entries follow 7@3 and its own log ends at 5@2.',
  );
});

test("requests that a protocol's member keeps refusing are explained with its own message", () => {
  const own = echo({
    member: () => ({
      step: (input) =>
        input.type === 'Request'
          ? { replies: [{ request: input.request.id, refused: 'the ledger is closed' }] }
          : undefined,
      state: () => ({ count: 0, leads: false }),
    }),
  });
  const read = readScenario({ name: 'closed', workload: { for: '1s' } });
  if (!read.ok) throw new Error(read.problems[0]?.message);
  const plan = scenarioToPlan(read.scenario, '1', subjectOf(own));
  const { header } = record(plan, { own }).recording;
  expect(header.verdict).toBe('liveness');
  expect(header.cause).toMatch(
    /^Likely cause: n\d refused requests with "the ledger is closed" \d+ times\.$/,
  );
});
