/** Describes the steps of a finding: each call with its caller, its result, rows and effects. */

import type { StateComparison } from '../../../../../sim/src/index.ts';
import { differencesOf, shown, stepOf } from '../../../../../sim/src/index.ts';
import { answerOf, decodeAnswer } from '../../../../machine/src/index.ts';
import type { Taken, Transaction } from '../runner/steps.ts';
import { idOfCaller } from '../search/known.ts';
import { productsOf } from '../search/products.ts';
import type { TableApplication } from '../tables/application.ts';
import { rowChanges } from '../tables/changes.ts';
import { showCall, showReturned, showSender } from '../view.ts';
import { dateText, withDates } from './dates.ts';
import { effectEventsOf, effectsSummary, NOTHING } from './effect-events.ts';

const MAX_ROWS = { report: 30, terminal: 4 };
const MAX_VALUE = 240;
/** If operations repeat more often than this, only the first and last rounds are shown. */
const MAX_REPEATS = 4;
const MAX_UNFOLDED_STEPS = 24;
const MAX_PERIOD = 6;
const UNITS = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'min'],
  [1000, 's'],
  [1, 'ms'],
] as const;

export function describeStep(taken: Taken): StateComparison {
  const rows = taken.transactions.flatMap(changedRows);
  return {
    title: titleOf(taken),
    labels: ['before', 'after'],
    rows: [...rows.slice(0, MAX_ROWS.report), ...effectEventsOf(taken).map(({ row }) => row)],
    leftOut: Math.max(0, rows.length - MAX_ROWS.report),
  };
}

const titleOf = (taken: Taken): string =>
  withDates(actionText(taken) + resultText(taken)) + timersText(taken) + skewText(taken);

function actionText({ step, waiting, waited, time }: Taken): string {
  if ('f' in step) return showCall(step.f, step.input) + showSender(step.caller);
  if ('upgrade' in step) return 'upgrade to the current version';
  if ('wait' in step) {
    const [unit, name] = UNITS.find(([length]) => waited % length === 0)!;
    const [count, end] = [waited / unit, dateText(time + waited)];
    if (count > 1000) return `wait until ${end}`;
    return `wait ${count} ${name}${waited > UNITS[0][0] ? `, until ${end}` : ''}`;
  }
  const effect = waiting.find(({ key }) => key === step.effect);
  if (effect === undefined) return `no effect has the key ${shown(step.effect)}`;
  if (step.abandons)
    return `the effect ${showCall(effect.name, effect.input)} ends as ${shown(effect.abandoned)}`;
  const ending = step.fails
    ? `throws${step.final ? ' a final error' : ''}`
    : step.result === undefined
      ? 'succeeds'
      : `returns ${shown(step.result)}`;
  return `the effect ${showCall(effect.name, effect.input)} ${ending}`;
}

function resultText({ transactions }: Taken): string {
  const call = transactions.find(({ task }) => task.kind === 'command' || task.kind === 'query');
  if (call === undefined) return '';
  const answer = answerOf(call.outcome);
  if (call.outcome.failure !== null && answer[1] === 'MACHINE_ERROR') return ' throws';
  const returned = decodeAnswer(answer);
  return returned === undefined ? '' : ` -> ${showReturned(returned)}`;
}

const skewText = ({ step: { skew } }: Taken): string =>
  skew ? `; the member's clock is ${Math.abs(skew)} ms ${skew < 0 ? 'behind' : 'ahead'}` : '';

function timersText({ transactions }: Taken): string {
  const names = transactions
    .filter(({ task }) => task.kind === 'timer')
    .map(({ task }) => task.name);
  return Array.from(new Set(names), (name) => {
    const { length } = names.filter((one) => one === name);
    return `; the timer ${name} runs${length === 1 ? '' : ` ${length} times`}`;
  }).join('');
}

function changedRows({ written }: Transaction): StateComparison['rows'] {
  const text = (value: unknown): string =>
    value === undefined ? NOTHING : withDates(shown(value, MAX_VALUE));
  return rowChanges(written).flatMap(({ table, key, before, after }) => {
    const row = table === null ? '' : `${stepOf(table)}.get(${withDates(shown(key))})`;
    return differencesOf(before, after).map(({ path, values }) => ({
      path: (row + path.join('')).replace(/^\./, ''),
      values: [text(values[0]), text(values[1])] as const,
      isChanged: true,
    }));
  });
}

/** The numbered steps for a terminal, each with its rows and effects below it. */
export function transcriptLines(steps: readonly Taken[]): string[] {
  const names = steps.map((step) => titleOf(step).replace(/[(\d].*/s, ''));
  const width = String(steps.length).length;
  const indent = ' '.repeat(width + 4);
  const lines: string[] = [];
  const add = (from: number, count: number): void => {
    for (const [at, step] of steps.slice(from, from + count).entries()) {
      const rows = step.transactions.flatMap(changedRows);
      const more = rows.length - MAX_ROWS.terminal;
      const below = [
        ...rows.slice(0, more > 1 ? MAX_ROWS.terminal : undefined).map(rowText),
        ...(more > 1 ? [`and ${more} more changes`] : []),
        ...effectEventsOf(step).map(({ line }) => line),
      ];
      lines.push(
        `${String(from + at + 1).padStart(width)}. ${titleOf(step)}`,
        ...below.map((line) => indent + line),
      );
    }
  };
  for (let at = 0; at < steps.length;) {
    const { period, rounds } = repetitionAt(
      names,
      at,
      steps.length > MAX_UNFOLDED_STEPS ? MAX_REPEATS + 1 : Infinity,
    );
    add(at, period);
    if (rounds > 1) {
      const folded = steps.slice(at + period, at + period * (rounds - 1));
      lines.push(
        `${' '.repeat(width + 2)}… ${folded.length} similar steps${effectsSummary(folded)} …`,
      );
      add(at + period * (rounds - 1), period);
    }
    at += period * rounds;
  }
  return lines;
}

function rowText({ path, values: [before, after] }: StateComparison['rows'][number]): string {
  if (after === NOTHING) return `${path} is deleted`;
  return before === NOTHING ? `${path} = ${after}` : `${path}: ${before} -> ${after}`;
}

/** Finds a block at `at` that repeats at least `minRounds` times. Otherwise both numbers are 1. */
export function repetitionAt(
  items: readonly string[],
  at: number,
  minRounds: number,
): { period: number; rounds: number } {
  for (let period = 1; period <= MAX_PERIOD; period += 1) {
    let end = at + period;
    while (end < items.length && items[end] === items[end - period]) end += 1;
    const rounds = Math.floor((end - at) / period);
    if (rounds >= minRounds) return { period, rounds };
  }
  return { period: 1, rounds: 1 };
}

/**
 * Explains where the callers of a finding come from. The finding is a false alarm if no real token
 * can produce them, which only the user can judge.
 */
export function originOfCallers(
  { config, spec }: TableApplication,
  taken: readonly Taken[],
): string[] {
  if ((config.callers ?? config.workload ?? spec.caller?.examples) !== undefined) return [];
  const products = taken.map((one) => [...productsOf(one).values()]);
  const origins = new Map<unknown, string>();
  for (const [at, { step }] of taken.entries()) {
    const id = 'f' in step && step.caller !== undefined ? idOfCaller(step.caller) : undefined;
    if (id === undefined || origins.has(id)) continue;
    const maker = products.slice(0, at).findIndex((made) => made.some(({ value }) => value === id));
    const made = products[maker]?.find(({ value }) => value === id);
    const key = made?.row === undefined ? 'comes' : `is a key of ${made.name}`;
    origins.set(id, `${shown(id)} ${made ? `${key} from step ${maker + 1}` : 'is made up'}`);
  }
  if (origins.size === 0) return [];
  return [
    `Callers: ${[...origins.values()].slice(-3).join('; ')}. If no real token can stand for such a caller, list the callers that exist in the config: callers: (state) => [...]`,
  ];
}
