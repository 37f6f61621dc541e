/**
 * Proves that what a handler prints is labelled, appears once for each call, and changes no run.
 */
import { defineMachine, simulate, table } from 'seedraft';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Counter } from '../../../examples/counter/counter.ts';
import counter from '../../../examples/counter/seedraft.config.ts';
import paxos from '../../../examples/multi-paxos/seedraft.config.ts';
import { subjectOfConfig, systemOf } from '../../../packages/testbed/src/config/define.ts';
import { defineScenario, record, scenarioToPlan } from '../../../sim/src/index.ts';

const SHORT = { name: 'short', cluster: { voters: 3 }, workload: { for: '1s' } };

function printedBy(action: () => unknown): string[] {
  const log = vi.spyOn(console, 'log').mockImplementation(() => {});
  onTestFinished(() => log.mockRestore());
  log.mockClear();
  action();
  return log.mock.calls.map((values) => values.join(' '));
}

const machineOf = (hasTables: boolean, limit = Infinity, isSilent = false) =>
  defineMachine({
    state: () => ({ count: 0, ...(hasTables && { rows: table() }) }),
    commands: {
      add(state) {
        state.count += 1;
        if (!isSilent) console.log('count', state.count);
        if (state.count === limit) throw new Error('too many');
      },
    },
  });

const countsIn = (lines: readonly string[]): number[] =>
  lines.map((line) =>
    Number(/^#\d+ t=\S+ the command add (on n\d )?logs: count (\d+)$/.exec(line)?.[2]),
  );
const upTo = (length: number): number[] => Array.from({ length }, (_, at) => at + 1);

test.each([
  [false, 'all'],
  [false, 'sampled'],
  [true, 'all'],
])('each call prints once (tables: %s, checks: %s)', (hasTables, checks) => {
  const scenario = { ...SHORT, checks };
  const counts = countsIn(printedBy(() => simulate(machineOf(hasTables), scenario, 1)));
  expect(counts.length).toBeGreaterThan(5);
  expect(counts).toEqual(upTo(counts.length));

  const failing = machineOf(hasTables, 3);
  const failed = countsIn(printedBy(() => simulate(failing, scenario, 1)));
  // With tables, the leader runs further calls before the failure ends the run, so a count may be
  // printed more than once.
  expect(hasTables ? [...new Set(failed)] : failed).toEqual(upTo(3));
  const [loud, silent] = [false, true].map((is) => machineOf(hasTables, Infinity, is));
  expect(simulate(loud, scenario, 1).hash).toBe(simulate(silent, scenario, 1).hash);
});

test('a search without a cluster prints only the logs of the calls that lead to its failure', () => {
  expect(printedBy(() => simulate(machineOf(true, 3), SHORT, '1+search'))).toEqual(
    upTo(3).map((count) => `the command add logs: count ${count}`),
  );
});

test.each([true, false])('the diagnosis of a failure prints nothing (tables: %s)', (hasTables) => {
  const config = { machine: machineOf(hasTables, 3) };
  const plan = scenarioToPlan(defineScenario(SHORT), '1', subjectOfConfig(config));
  expect(printedBy(() => record(plan, { own: systemOf(config) }))).toEqual([]);
});

test('a class prints each command once, and not once for each member', () => {
  class Loud extends Counter {
    applied = 0;
    override apply(command: unknown): number {
      this.applied += 1;
      console.log(this.applied);
      return super.apply(command);
    }
  }
  const lines = printedBy(() => simulate({ ...counter, machine: () => new Loud() }, SHORT, 1));
  expect(lines.length).toBeGreaterThan(5);
  expect(lines.map((line) => Number(line.split(' apply logs: ')[1]))).toEqual(upTo(lines.length));
});

test("a protocol's log line gets its label once", () => {
  const lines = printedBy(() => simulate(paxos, SHORT, 1));
  expect(new Set(lines.map((line) => line.split(' logs: ').length))).toEqual(new Set([2]));
});
