/** The output of `chaos`: a progress line, and the result with its statistics. */
import {
  bold,
  commandLine,
  green,
  red,
  sanitizeBlock,
  sanitizeLine,
  shellWord,
  shownPath,
  yellow,
} from '../../support/src/index.ts';
import type { ChaosFolder } from './folder.ts';
import type { ChaosMachine } from './machine.ts';
import type { ChaosProgress, ChaosResult } from './run.ts';

export interface ChaosReport {
  readonly scenario: string;
  readonly seed: string;
  readonly result: ChaosResult;
  /** The run folder, as it is shown to the user. */
  readonly folder: string;
  readonly machine?: ChaosMachine | undefined;
  readonly histories: ChaosFolder['histories'];
}

export function chaosJson({ scenario, seed, result, folder }: ChaosReport) {
  const { convergence, story: _, exit, rate, ...rest } = result;
  return {
    scenario,
    seed,
    ...rest,
    seconds: Number(rest.seconds.toFixed(3)),
    rate: Number(rate.toFixed(1)),
    converged: convergence.converged,
    stateDigest: convergence.stateDigest,
    folder,
    exitCode: exit,
  };
}

const HEADINGS = {
  pass: green('pass'),
  violation: red(bold('SAFETY VIOLATION')),
  liveness: red(bold('LIVENESS VIOLATION')),
  inconclusive: yellow('INCONCLUSIVE'),
  untested: yellow('NOT TESTED'),
  interrupted: yellow('interrupted'),
} as const;

/** Number of recent events that the report of a failure shows. */
const EVENTS_SHOWN = 14;
const number = (count: number): string => count.toLocaleString('en');

export function chaosText({
  scenario,
  seed,
  result,
  folder,
  histories,
  machine,
}: ChaosReport): string {
  const { verdict, sentence: message, story } = result;
  const lines = [
    `${HEADINGS[verdict]}  ${sanitizeLine(`${scenario}, seed ${seed}`)}`,
    ...statistics(result, machine),
  ];
  if (message !== null) lines.splice(1, 0, sanitizeBlock(message), '');
  if (!['pass', 'untested', 'interrupted'].includes(verdict)) {
    lines.push(
      '',
      bold('Events before the failure:'),
      ...story.slice(-EVENTS_SHOWN).map((line) => `  ${sanitizeLine(line)}`),
      '',
    );
  }

  lines.push(`run folder ${shellWord(folder)}`);
  for (const { file, model } of histories) {
    const named = model === 'kv' ? [] : ['--model', model];
    lines.push(`check the history again: ${commandLine('check', shownPath(file), ...named)}`);
  }
  return lines.join('\n');
}

function statistics(result: ChaosResult, machine: ChaosMachine | undefined): string[] {
  const { seconds, members, operations, rate, ok, failed, unknown, convergence } = result;
  const faults = Object.entries(result.faults).map(([name, count]) => `${name} ${count}`);
  const { acknowledgedWrites, lostWrites, linearizable } = result;
  const checked = linearizable === null ? 'not decided' : linearizable ? 'linearizable' : 'ILLEGAL';
  const run = [
    `${seconds.toFixed(1)} s, ${members} members at first; ${number(operations)} operations, ${rate.toFixed(0)} a second: ` +
      `${number(ok)} ok, ${number(failed)} failed, ${number(unknown)} unknown`,
    ...byApi(result),
    `faults: ${faults.join(', ') || 'none'}${result.missed > 0 ? ` (${result.missed} had no target)` : ''}; ` +
      `${result.kills} kills, ${result.elections} elections`,
    ...aboutSlowCalls(result),
  ];
  if (machine !== undefined) {
    const history = `history of ${sanitizeLine(machine.file)} ${checked}; ${convergence.message}`;
    return [...run, history, ...(result.checked === undefined ? [] : [result.checked])];
  }
  return [
    ...run,
    `a lock was taken ${number(result.locks.taken)} times, and lost ${number(result.locks.lost)} times`,
    `history ${checked}; ${number(acknowledgedWrites)} acknowledged writes read back, ${number(lostWrites)} lost; ${convergence.message}`,
  ];
}

function aboutSlowCalls({ slowCalls }: ChaosResult): string[] {
  if (slowCalls === undefined) return [];
  const { finished, stopped, heldBack } = slowCalls;
  const note = finished + stopped === 0 ? '; none has struck' : '';
  return [
    `slow calls: ${finished} finished, ${stopped} stopped at the time limit, ${heldBack} held back${note}`,
  ];
}

/** The counts by protocol, unless all clients used the native one. */
function byApi({ apis }: ChaosResult): string[] {
  const all = Object.entries(apis);
  if (all.every(([api]) => api === 'native')) return [];
  const shown = all.map(
    ([api, { ok, failed, unknown }]) =>
      `${api} ${number(ok)} / ${number(failed)} / ${number(unknown)}`,
  );
  return [`ok / failed / unknown: ${shown.join('; ')}`];
}

export function chaosProgress(progress: ChaosProgress, total: number): string {
  const { seconds, ok, operations, faults, kills, elections } = progress;
  return `${seconds.toFixed(0)}/${total} s | ${ok} of ${operations} operations ok | ${faults} faults | ${kills} kills | ${elections} elections`;
}
