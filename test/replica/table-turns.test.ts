/**
 * Proves how much work with tables one input does: no more than a bound, and no less than it can.
 */
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { handlers } from '../machine/tables/alone.ts';
import { incarnationOf } from './cluster.ts';
import { command, TableCluster } from './table-cluster.ts';

const machine = defineMachine({
  state: () => ({ rows: table() }),
  commands: handlers({ add: ({ rows }, bytes) => rows.set(rows.size, 'x'.repeat(bytes)).size }),
});

const add = (bytes) => command('add', bytes);

test('entries that are committed at once are applied over several inputs', () => {
  const most = { committed: 0, applied: 0 };
  const tracer = () => {
    let applied = 0;
    return {
      onStep(_, { commits }) {
        most.committed = Math.max(most.committed, commits.length);
        applied = 0;
      },
      onApply() {
        most.applied = Math.max(most.applied, ++applied);
      },
    };
  };
  const cluster = new TableCluster(machine, { tracer, raft: { maxAppendBytes: 1 << 19 } });
  const ids = cluster.askAll(cluster.leader(), Array(12).fill(add(20_000)));
  cluster.run(100);

  expect(cluster.answers(ids)).toEqual(ids.map((_, at) => at + 1));
  expect(most.committed).toBe(12);
  expect(most.applied).toBeLessThan(6);
  expect(new Set(cluster.members.map(({ replica }) => replica.appliedIndex)).size).toBe(1);
});

test.each([
  ['are evaluated together', [0, 1, 2], [1, 2, 3]],
  ['are refused behind one that the core drops', [0, 0, 1, 2], [1, 'NOT_READY', 'NOT_READY']],
])('forwarded proposals of one turn %s', (_, arriving, answers) => {
  const cluster = new TableCluster(machine);
  const [leader, follower] = [cluster.leader(), cluster.follower()];
  const held = [];
  cluster.passes = (message) => message.type !== 'ForwardProposal' || !held.push(message);
  const ids = cluster.askAll(follower, Array(3).fill(add(1)));
  cluster.run(5);

  const { evaluation } = cluster.member(leader).machine;
  const { evaluate } = evaluation;
  const evaluated = [];
  evaluation.evaluate = (proposals, context) => {
    evaluated.push(proposals.length);
    return evaluate(proposals, context);
  };
  const replica = cluster.replica(leader);
  replica.receiveTogether(() => {
    for (const at of arriving) replica.receive(cluster.now, incarnationOf(follower), held[at]);
  });
  cluster.run(100);

  expect(evaluated[0]).toBe(arriving.length);
  expect(cluster.answers(ids)).toEqual(answers);
  const next = cluster.command('add', 1);
  expect(next).toBe(answers.filter(Number).length + 1);
});
