/** Describes the steps of a finding: each call with its caller, its result and its changed rows. */

import { answerOf, decodeAnswer } from '#machine';
import type { StateComparison } from '#simulator';
import { differencesOf, shown, stepOf } from '#simulator';
import type { Taken, Transaction } from '../runner/steps.ts';
import { idOfCaller } from '../search/known.ts';
import { productsOf } from '../search/products.ts';
import type { TableApplication } from '../tables/application.ts';
import { rowChanges } from '../tables/changes.ts';
import { showCall, showReturned, showSender } from '../view.ts';
import { dateText, withDates } from './dates.ts';

const MAX_ROWS = { report: 30, terminal: 4 };
const MAX_VALUE = 240;
/** If operations repeat more often than this, only the first and last rounds are shown. */
const MAX_REPEATS = 4;
const MAX_UNFOLDED_STEPS = 24;
const MAX_PERIOD = 6;
const NOTHING = 'nothing';
const UNITS = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'min'],
  [1000, 's'],
  [1, 'ms'],
] as const;

export function describeStep(taken: Taken): StateComparison {
  const rows = taken.transactions.flatMap(changedRows);
  const emitted = taken.emitted.map(({ name, input }) => ({
    path: 'effects',
    values: [NOTHING, withDates(showCall(name, input))] as const,
    isChanged: true,
  }));
  const abandoned = taken.abandoned.map(({ name, input, abandoned }) => ({
    path: `the effect ${withDates(showCall(name, input))}`,
    values: ['pending', `abandoned (${abandoned!.reason})`] as const,
    isChanged: true,
  }));
  const all = [...rows, ...emitted, ...abandoned];
  return {
    title: withDates(actionText(taken) + resultText(taken)) + timersText(taken) + skewText(taken),
    labels: ['before', 'after'],
    rows: all.slice(0, MAX_ROWS.report),
    leftOut: Math.max(0, all.length - MAX_ROWS.report),
  };
}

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
    ? 'throws'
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

/** The numbered steps for a terminal, each with its rows below it. */
export function transcriptLines(steps: readonly StateComparison[]): string[] {
  const names = steps.map(({ title }) => title.replace(/[(\d].*/s, ''));
  const width = String(steps.length).length;
  const indent = ' '.repeat(width + 4);
  const lines: string[] = [];
  const add = (from: number, count: number): void => {
    for (const [at, { title, rows, leftOut }] of steps.slice(from, from + count).entries()) {
      lines.push(`${String(from + at + 1).padStart(width)}. ${title}`);
      const more = rows.length + leftOut - MAX_ROWS.terminal;
      lines.push(
        ...rows
          .slice(0, more > 1 ? MAX_ROWS.terminal : undefined)
          .map((row) => indent + rowText(row)),
      );
      if (more > 1) lines.push(`${indent}and ${more} more changes`);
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
      lines.push(`${' '.repeat(width + 2)}… ${period * (rounds - 2)} similar steps …`);
      add(at + period * (rounds - 1), period);
    }
    at += period * rounds;
  }
  return lines;
}

function rowText({ path, values: [before, after] }: StateComparison['rows'][number]): string {
  if (path === 'effects' && before === NOTHING) return `emits ${after}`;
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
    `Callers: ${[...origins.values()].slice(-3).join('; ')}. If no token can stand for such a caller, say in the config who exists: callers: (state) => [...]`,
  ];
}
