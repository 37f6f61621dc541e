/**
 * The output of `explore`: the number of states, and the shortest counterexample as a table and as
 * a schedule.
 */

import {
  type Exploration,
  type ExplorationStatus,
  explainCounterexample,
  type Found,
  formatStep,
} from '../../../../sim/src/index.ts';
import { bold, green, red, yellow } from '../../../support/src/index.ts';
import { brokenRule, checkJson } from '../rules.ts';
import { number } from './layout.ts';

export interface Explored {
  readonly exploration: Exploration;
  readonly status: ExplorationStatus;
  readonly seconds: number;
  readonly rss: number;
  /**
   * Why it stopped. `complete` means that all states were visited or a counterexample was found.
   */
  readonly ended: 'complete' | 'time' | 'memory' | 'interrupted';
}

export function exploreJson(explored: Explored): Record<string, unknown> {
  const { exploration, status, seconds, rss, ended } = explored;
  const { found, ...counts } = status;
  const lines = found === null ? [] : explainCounterexample(exploration, found);
  return {
    verdict: found === null ? (ended === 'complete' ? 'pass' : 'inconclusive') : 'violation',
    bounds: exploration.bounds,
    ...counts,
    ended,
    seconds: Math.round(seconds * 1000) / 1000,
    rss,
    counterexample:
      found === null
        ? null
        : {
            rule: found.rule,
            ...checkJson(found),
            sentence: found.sentence,
            schedule: lines.flatMap(({ steps }) => steps.map(formatStep)),
            steps: lines,
          },
  };
}

/** Formats a number like `1.2M`. */
const compact = (value: number): string =>
  value.toLocaleString('en', { notation: 'compact', maximumFractionDigits: 1 });

export function exploreProgress(status: ExplorationStatus, seconds: number, rss: number): string {
  const { states, depth, frontier } = status;
  const rate = compact(states / Math.max(seconds, 1e-3));
  return `${seconds.toFixed(0)} s: depth ${depth}, ${compact(states)} states, ${rate} states/s, frontier ${compact(frontier)}, ${(rss / 1e6).toFixed(0)} MB`;
}

export function exploreText(explored: Explored): string {
  const { status, exploration } = explored;
  const { found } = status;
  const lines = found === null ? verdictLines(explored) : foundLines(exploration, found);
  return [...lines, statisticsLine(explored)].join('\n');
}

function statisticsLine({ status, seconds, rss }: Explored): string {
  const { states, transitions, depth, memberStates, messages, coreSteps } = status;
  return (
    `${number(states)} states, ${number(transitions)} transitions, depth ${depth}, ${seconds.toFixed(1)} s ` +
    `(${number(states / Math.max(seconds, 1e-3))} states/s, ${(rss / 1e6).toFixed(0)} MB); ` +
    `${number(memberStates)} states of a member, ${number(messages)} messages, ${number(coreSteps)} steps of the core`
  );
}

function verdictLines({ ended, status, exploration }: Explored): string[] {
  const bounds = Object.entries(exploration.bounds)
    .filter(([, value]) => value !== 0 && value !== false)
    .map(([name, value]) => (value === true ? name : `${name} ${value}`))
    .join(', ');
  if (ended === 'complete') return [`${green('pass')}  every state within ${bounds}`];
  const why = { time: 'The time is up', memory: 'The memory is full', interrupted: 'Interrupted' };
  return [
    `${yellow('inconclusive')}  ${bounds}`,
    `${why[ended]}: no rule is broken in any state up to depth ${Math.max(0, status.depth - 1)}; ${number(status.frontier)} states were not explored.`,
  ];
}

function foundLines(exploration: Exploration, found: Found): string[] {
  const definition = brokenRule(found);
  const lines = explainCounterexample(exploration, found);
  const steps = lines.map(({ steps: words }) => words.map(formatStep).join(', '));
  const width = Math.max(...steps.map((step) => step.length));
  const table = lines.flatMap(({ happened, state }, at) => {
    const [first = '', ...more] = [...happened, ...(state === '' ? [] : [`= ${state}`])];
    const head = `${String(at + 1).padStart(3)}  ${bold((steps[at] ?? '').padEnd(width))}  ${first}`;
    return [head, ...more.map((what) => `${' '.repeat(width + 7)}${what}`)];
  });

  return [
    red(bold(`SAFETY VIOLATION after ${lines.length} steps (the shortest counterexample)`)),
    found.sentence,
    '',
    ...(definition === undefined
      ? []
      : [`${bold(`${definition.id} ${definition.name}`)}: ${definition.definition}`, '']),
    ...table,
    '',
    bold('As a schedule:'),
    'schedule:',
    ...lines.flatMap(({ steps: words }) => words.map((step) => `  - ${formatStep(step)}`)),
    '',
  ];
}
