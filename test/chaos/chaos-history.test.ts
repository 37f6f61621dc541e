/** Proves: chaos places repeated and unanswered commands by the log, and blames only if sure. */
import { defineMachine, table } from 'seedraft';
import { counter } from 'seedraft/check';
import { crc32c } from 'seedraft/codec';
import { expect, test } from 'vitest';
import { drawSchedule } from '../../packages/chaos/src/classes.ts';
import { CommittedLog, identify } from '../../packages/chaos/src/committed-log.ts';
import { checkMachineHistory } from '../../packages/chaos/src/machine-history.ts';
import { checkTablesHistory } from '../../packages/chaos/src/tables-history.ts';
import { encodeAnswer } from '../../packages/machine/src/index.ts';
import {
  COMMAND,
  encodeEnvelope,
  encodeEvaluated,
  TICK,
} from '../../packages/replica/src/contract/envelope.ts';
import { machineSystemOf } from '../../packages/testbed/src/config/define.ts';

/** An addition of 1 that is in the log at `logged`, and a read between its entries. */
function verdictOn({ logged, answeredAt, read }) {
  const log = new CommittedLog();
  for (const index of logged) {
    const data = encodeEnvelope(COMMAND, 0, 7, 1, 1, ['add', 1]);
    log.add({ index, term: 1, kind: 'command', data, checksum: crc32c(data), configuration: null });
  }
  const events = [
    { process: 0, type: 'invoke', f: 'add', value: 1 },
    { process: 1, type: 'invoke', f: 'read', value: null },
    { process: 1, type: 'ok', f: 'read', value: read },
    { process: 0, type: answeredAt === undefined ? 'info' : 'ok', f: 'add', value: null },
  ];
  const requests = new Map([
    [0, { command: identify(['add', 1]), index: answeredAt }],
    [1, { command: null, index: 1 }],
  ]);
  return checkMachineHistory(events, { system: { model: counter() }, requests, log }).verdict;
}

test.each([
  ['ok', { logged: [1, 2], answeredAt: 2, read: 1 }],
  ['illegal', { logged: [1, 2], answeredAt: 2, read: 0 }],
  ['ok', { logged: [1], read: 1 }],
  ['unknown', { logged: [1], read: 5 }],
  ['unknown', { logged: [2], answeredAt: 2, read: 1 }],
  ['unknown', { logged: [], answeredAt: 2, read: 1 }],
])('%s: %j', (verdict, run) => {
  expect(verdictOn(run)).toBe(verdict);
});

test('--faults none has no faults, however long the run', () => {
  expect(drawSchedule('1', [], 60e6, 2e6)).toEqual([]);
});

/** The log has `add` at entry 1, evaluated on the change `base`. A client adds, and then reads. */
function tablesVerdict({ base = 0, logged = 1, answered = logged, read = 1, add, model }) {
  const machine = defineMachine({
    state: () => ({ rows: table() }),
    commands: { add: add ?? (({ rows }) => rows.set(0, 0).size) },
    queries: { size: ({ rows }) => rows.size },
  });
  const context = { date: 5, maxBytes: 10_000, isFull: false };
  const [{ change }] = machine().evaluation.evaluate([[['add']]], context).entries;
  const envelope = { kind: COMMAND, sessionId: 0, sequence: 0, firstIncomplete: 0 };
  const data = encodeEvaluated(envelope, 0, [['add']], [1, base, change, encodeAnswer(logged)]);
  const log = new CommittedLog();
  log.add({
    index: 1,
    term: 1,
    kind: 'command',
    data,
    checksum: crc32c(data),
    configuration: null,
  });

  const events = [
    { process: 0, type: 'invoke', f: 'add', value: null },
    { process: 0, type: 'ok', f: 'add', value: answered },
    { process: 0, type: 'invoke', f: 'size', value: null },
    { process: 0, type: 'ok', f: 'size', value: read },
  ];
  const requests = new Map([
    [0, { command: identify(['add']), sent: ['add'], index: 1, answer: encodeAnswer(answered) }],
    [2, { command: null, sent: ['size'], index: 1, answer: encodeAnswer(read) }],
  ]);
  const system = machineSystemOf({ machine, model });
  const { verdict, explained } = checkTablesHistory(events, { system, requests, log });
  return `${verdict}: ${explained}`;
}

const drawing = ({ rows }) => rows.set(0, 0).size + Math.random();
const wrongModel = { state: () => ({}), commands: { add: () => 7 } };

test.each([
  [/^ok/, {}],
  [/^illegal.*it had no effect/, { base: 9 }],
  [/^illegal.*answered 2, but the log has the answer 1/, { answered: 2 }],
  [/^illegal.*add\(\) answered 2, but running it again/, { logged: 2 }],
  [/^illegal.*size\(\) answered 0, but running it again/, { read: 0 }],
  [/^illegal/, { model: wrongModel }],
  [/^ok/, { add: drawing, logged: 1.5, model: wrongModel }],
  [/^illegal.*size\(\) answered 0/, { add: drawing, logged: 1.5, read: 0 }],
])('with tables, %s: %j', (verdict, run) => {
  expect(tablesVerdict(run)).toMatch(verdict);
});

test('with tables, a model gets the date at which a timer ran, and a gap in the log decides nothing', () => {
  const handlers = {
    commands: { ranAt: ({ rows }) => rows.get(0) },
    timers: {
      once: {
        at: ({ rows }) => (rows.has(0) ? undefined : 0),
        run: ({ rows }, { time }) => void rows.set(0, time),
      },
    },
  };
  const machine = defineMachine({ state: () => ({ rows: table() }), ...handlers });
  const model = { state: () => ({ rows: new Map() }), ...handlers };
  const { evaluation } = machine();
  const log = new CommittedLog();
  for (const [base, commands] of [[], [['ranAt']]].entries()) {
    const context = { date: 5 + 100 * base, maxBytes: 10_000, isFull: false };
    const [{ change, results }] = evaluation.evaluate([commands], context).entries;
    const kind = base === 0 ? TICK : COMMAND;
    const envelope = { kind, sessionId: 0, sequence: 0, firstIncomplete: 0 };
    const index = base + 1;
    const data = encodeEvaluated(envelope, 0, commands, [index, base, change, results[0] ?? null]);
    log.add({ index, term: 1, kind: 'command', data, checksum: crc32c(data), configuration: null });
  }

  const events = [
    { process: 0, type: 'invoke', f: 'ranAt', value: null },
    { process: 0, type: 'ok', f: 'ranAt', value: 5 },
  ];
  const sent = ['ranAt'];
  const requests = new Map([
    [0, { command: identify(sent), sent, index: 2, answer: encodeAnswer(5) }],
  ]);
  const evidence = { system: machineSystemOf({ machine, model }), requests, log };
  expect(checkTablesHistory(events, evidence)).toMatchObject({ verdict: 'ok' });
  log.hasGaps = true;
  expect(checkTablesHistory(events, evidence)).toMatchObject({ verdict: 'unknown' });
});
