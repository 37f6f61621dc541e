/** The JSON object of `fuzz --json` and `corpus merge --json`. */
import type { DetailedFailure } from '../campaign/failure-detail.ts';
import { bareCounts } from '../campaign/tally.ts';
import { byFinding, isFinding, kindOf, type UnitResult } from '../campaign/unit.ts';
import { checkJson } from '../rules.ts';
import type { CampaignReport } from './campaign-report.ts';
import { knownCounts, unusedEntries } from './known.ts';

export function campaignJson(report: CampaignReport): Record<string, unknown> {
  const { result, failures, vacuity, verdict } = report;
  const { tally, withoutFaults } = result;
  const { outcomes } = tally;
  const { parts: _, ...exercised } = tally.exercised;
  const bare = bareCounts(tally);
  return {
    hash: tally.hash,
    seeds: report.seeds,
    missing: report.missing,
    exitCode: verdict.exit,
    verdict: verdict.message,
    runs: tally.units,
    passed: tally.passed,
    failed: failures.length,
    inconclusive: tally.inconclusive,
    events: tally.events,
    ...(bare && { bare }),
    eventsPerSecond: Math.round(tally.events / Math.max(result.wallSeconds, 1e-3)),
    simulatedSeconds: Math.round(tally.simulatedMicros / 1e6),
    wallSeconds: Math.round(result.wallSeconds * 1000) / 1000,
    ops: tally.acknowledged,
    ...(outcomes.length > 0 && { outcomes }),
    ...tally.caveats,
    ...exercised,
    untested: verdict.untested,
    ...(withoutFaults && {
      withoutFaults: {
        verdict: withoutFaults.verdict,
        rule: withoutFaults.rule,
        sentence: withoutFaults.sentence,
        outcomes: withoutFaults.outcomes,
      },
    }),
    workers: result.workers,
    medianSimulatedSeconds: tally.medianSimulatedSeconds,
    medianOps: tally.medianOperations,
    ranTwice: tally.twice,
    interrupted: result.interrupted,
    ...(result.interrupted && { uncountedRuns: result.uncounted }),
    faults: sorted(tally.faults),
    rules: sorted(tally.rules),
    messages: sorted(tally.messages),
    sometimes: sorted(tally.sometimes),
    inconclusiveReasons: sorted(tally.reasons),
    inconclusiveRuns: tally.undecided.map(({ scenario, seed, reason }) => ({
      scenario,
      seed,
      reason,
    })),
    vacuityJudged: vacuity.isEnforced,
    vacuity: vacuity.gaps.map(({ sentence }) => sentence),
    scenarios: tally.scenarios,
    findings: byFinding(failures, ({ unit }) => unit).map((all) => ({
      name: kindOf(all[0].unit),
      identity: identityIn(all[0].unit),
      runs: all.length,
      replay: all[0].replay,
    })),
    knownRuns: tally.known,
    known: knownCounts(report).map(({ identity, runs, reason }) => ({
      identity,
      runs,
      reason,
    })),
    knownUnused: unusedEntries(report),
    failures: failures.map(failureJson),
  };
}

const identityIn = (unit: UnitResult): UnitResult['identity'] | null =>
  isFinding(unit) && unit.identity ? unit.identity : null;

function failureJson(failure: DetailedFailure): Record<string, unknown> {
  const { unit, replay, folder, picture, note, shrunk = null } = failure;
  const { scenario, seed, rule, verdict, sentence } = unit;
  return {
    scenario,
    seed,
    rule,
    ...checkJson(unit),
    identity: identityIn(unit),
    verdict,
    sentence,
    folder,
    replay,
    picture,
    note,
    shrunk,
    ...(unit.calls && { calls: unit.calls, test: failure.test ?? null }),
  };
}

function sorted(counts: Readonly<Record<string, number>>): Record<string, number> {
  const keys = Object.keys(counts).sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  return Object.fromEntries(keys.map((key) => [key, counts[key]!]));
}
