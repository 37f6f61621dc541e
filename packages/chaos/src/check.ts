/**
 * Determines the verdict of a run from its evidence. These are pure functions, so that tests can
 * pass false evidence. A run passes only if everything was decided: a history that could not be
 * checked, or a cluster that did not converge, is never a pass.
 */
import {
  checkHistory,
  explain,
  type HistoryEvent,
  kv,
  type Model,
  ring,
} from '../../check/src/index.ts';
import { EXIT } from '../../support/src/index.ts';
import { verdictExit } from '../../testbed/src/index.ts';
import type { Convergence } from './converge.ts';
import type { MachineEvidence } from './machine-history.ts';
import { machineKind } from './machine-kinds.ts';

export interface Evidence {
  readonly events: readonly HistoryEvent[];
  /** Default: the key-value store. */
  readonly machine?: MachineEvidence | undefined;
  /** Keys that were written once, with their acknowledged values. */
  readonly acknowledged: ReadonlyMap<string, string>;
  /** The values of those keys at the end, or null if no member answered. */
  readonly readBack: ReadonlyMap<string, unknown> | null;
  readonly convergence: Convergence;
  /** A message for each member that exited unexpectedly and each answer that broke its protocol. */
  readonly findings: readonly string[];
  /** Answered operations by protocol. A protocol with none was not tested. */
  readonly answered: ReadonlyMap<string, number>;
  /** Faults were asked for, and none has struck. */
  readonly lacksFaults?: boolean;
  readonly isInterrupted: boolean;
}

export interface CheckResult {
  readonly verdict: 'pass' | 'violation' | 'liveness' | 'inconclusive' | 'untested' | 'interrupted';
  readonly exit: number;
  /** Why the run did not pass, or null if it did. */
  readonly sentence: string | null;
  /** Whether the history is linearizable. Null if the check was inconclusive. */
  readonly linearizable: boolean | null;
  /** With tables: how far the answers could be checked. */
  readonly checked?: string;
  readonly acknowledgedWrites: number;
  readonly lostWrites: number;
}

const LOST_SHOWN = 5;

const NO_FAULT = {
  kind: 'swarm',
  name: 'chaos',
  item: 'swarm chaos',
  sentence:
    'no fault struck, since none was due or had a target. Give a longer --for or a shorter --every, or --faults none',
  fails: true,
} as const;

/**
 * Operations on the ring; all others are on the store. The two are checked separately, since a
 * history is linearizable if that of each object is.
 */
const RING_OPERATIONS: ReadonlySet<string> = new Set(['size', 'add', 'remove', 'nodes']);

export function splitHistory(events: readonly HistoryEvent[]): {
  readonly store: readonly HistoryEvent[];
  readonly ring: readonly HistoryEvent[];
} {
  const isOfRing = ({ f }: HistoryEvent): boolean => RING_OPERATIONS.has(f);
  return { store: events.filter((event) => !isOfRing(event)), ring: events.filter(isOfRing) };
}

export interface HistoryVerdict {
  readonly verdict: 'ok' | 'illegal' | 'unknown';
  readonly explained: string;
  readonly checked?: string;
}

/** Checks both histories, and returns the worst result: illegal, then undecided, then legal. */
function checkHistories(events: readonly HistoryEvent[]): HistoryVerdict {
  const parts = splitHistory(events);
  const all = [checkOne(parts.store, kv()), checkOne(parts.ring, ring())];
  const withVerdict = (verdict: HistoryVerdict['verdict']) =>
    all.find((one) => one.verdict === verdict);
  return withVerdict('illegal') ?? withVerdict('unknown') ?? all[0]!;
}

function checkOne<S>(events: readonly HistoryEvent[], model: Model<S>): HistoryVerdict {
  const found = checkHistory(events, model);
  return { verdict: found.verdict, explained: explain(found, model) };
}

/** Reports the most serious problem: a wrong answer before a missing one. */
export function checkRun(evidence: Evidence): CheckResult {
  const { events, machine } = evidence;
  const history =
    machine === undefined
      ? checkHistories(events)
      : machineKind(machine.system).checkHistory(events, machine);
  const lost = lostWrites(evidence);
  const shared = {
    linearizable: history.verdict === 'unknown' ? null : history.verdict === 'ok',
    ...(history.checked !== undefined && { checked: history.checked }),
    acknowledgedWrites: evidence.acknowledged.size,
    lostWrites: lost.length,
  };
  const judged = (
    verdict: Exclude<CheckResult['verdict'], 'untested' | 'interrupted'>,
    sentence: string | null,
  ): CheckResult => ({
    ...shared,
    verdict,
    exit: verdictExit({ verdict }),
    sentence,
  });
  const violation = (message: string): CheckResult => judged('violation', message);

  if (history.verdict === 'illegal') return violation(history.explained);
  if (lost.length > 0) {
    const shown = lost.slice(0, LOST_SHOWN).join('; ');
    return violation(`${lost.length} acknowledged writes are lost: ${shown}`);
  }
  if (evidence.convergence.isDiverged) return violation(evidence.convergence.message);
  if (evidence.findings.length > 0) return violation(evidence.findings.join('\n'));

  if (evidence.isInterrupted) {
    const message = 'interrupted: the history up to that point is linearizable';
    return { ...shared, verdict: 'interrupted', exit: EXIT.interrupted, sentence: message };
  }
  const stuck = whyNotLive(evidence);
  if (stuck !== null) return judged('liveness', stuck);
  if (history.verdict === 'unknown') return judged('inconclusive', history.explained);
  if (!evidence.lacksFaults) return judged('pass', null);
  const exit = verdictExit({ verdict: 'pass', untested: [NO_FAULT] });
  return { ...shared, verdict: 'untested', exit, sentence: NO_FAULT.sentence };
}

function lostWrites({ acknowledged, readBack }: Evidence): string[] {
  if (readBack === null) return [];
  const lost: string[] = [];
  for (const [key, value] of acknowledged) {
    const found = readBack.get(key);
    if (found !== value) lost.push(`${key} was ${value}, and is ${JSON.stringify(found ?? null)}`);
  }
  return lost;
}

function whyNotLive({ convergence, readBack, answered }: Evidence): string | null {
  if (!convergence.converged) return convergence.message;
  if (readBack === null)
    return 'no member answered when chaos tried to read the acknowledged writes back at the end of the run';
  const silent = [...answered].filter(([, count]) => count === 0).map(([api]) => api);
  return silent.length > 0 ? `no operation was answered through ${silent.join(', ')}` : null;
}
