/**
 * Puts together one simulated run of a definition with tables. Each member runs the production
 * machine (`TableMember`), and tells the `TableReference` what it does. The reference repeats that on
 * its own copy of the committed rows, and feeds the checks of effects, keys and live queries.
 */

import type { CheckedRun, RunSetting } from '../../../../../sim/src/index.ts';
import { Randomness } from '../../../../../sim/src/index.ts';
import type { Workload } from '../workload.ts';
import type { TableApplication } from './application.ts';
import { BadRows } from './bad-rows.ts';
import { Effects } from './effects.ts';
import { GuidedCalls } from './guided-calls.ts';
import { HARSH, type HarshDraw, HarshEffects } from './harsh-effects.ts';
import { Keys } from './keys.ts';
import { LiveClients } from './live-clients.ts';
import { LiveResults } from './live-results.ts';
import { TableMember } from './member.ts';
import { hasNotRunWith } from './model.ts';
import { QueryReadings } from './query-readings.ts';
import { TableReference } from './reference.ts';
import { Seeds } from './seeded.ts';
import { Timeline } from './timeline.ts';
import type { Version } from './version.ts';

export function tableRuns(
  application: TableApplication,
  workload: Workload,
): (setting: RunSetting) => CheckedRun {
  return ({
    isUpgraded,
    root,
    latestDate,
    limits,
    isWithoutSkew = false,
    onApplied,
    onQueried,
  }) => {
    const parts = application.forRun(limits);
    const { checker, current, before, progress } = parts;
    const [randomness, seeds] = [new Randomness(root), new Seeds(root)];

    // What the user's model needs to know about each operation.
    const readings = new QueryReadings();
    const timeline = new Timeline(application.spec, seeds, readings);

    const guided = new GuidedCalls(application, parts, randomness.stream('guide'));
    const slowTasks = { checks: 0, badRows: new BadRows() };
    const keys = new Keys();

    // These two need each other: the reference reports each committed effect, and the effects ask
    // for its date. They do so only once the run has started.
    const harsh = (application.config as { [HARSH]?: HarshDraw })[HARSH];
    const effects: Effects = new Effects({
      randomness,
      checker,
      progress,
      harsh: harsh && new HarshEffects(harsh),
      date: () => reference.headAt(Infinity).date,
      untilTimer: () => reference.untilDeadline(),
    });
    const reference = new TableReference({
      ...parts,
      guided,
      seeds,
      timeline,
      effects,
      keys,
      latestDate,
      onApplied,
      onQueried,
      hasNotRun: hasNotRunWith(application.earlier),
    });

    // Clients subscribe to queries, and their results are compared with the reference's rows.
    const results = new LiveResults((index) => reference.headAt(index), seeds, readings);
    const clients = new LiveClients({
      randomness,
      results,
      versions: before ? [current, before] : [current],
      lastIndex: () => reference.headAt(Infinity).index,
    });

    const start = (version: Version): TableMember =>
      reference.judge.start(
        version,
        () =>
          new TableMember(
            { reference, effects, results, readings, isWithoutSkew, slowTasks },
            version,
          ),
      );

    return {
      machine: () => start(current),
      ...(before && { before: () => start(before) }),
      workload: workload(isUpgraded, progress, guided),
      observed: () => ({ handlers: progress.handlers, warnings: checker.watch.warnings }),
      inputAt: (operation, index) => timeline.inputAt(operation, index),
      application: {
        internalCommands: timeline.internalCommands,
        isDrawn: application.workload === undefined,
        offer: (client, query, port) => clients.offer(client, query, port),
        heal: () => effects.heal(),
        effects: () => effects.backlog(),
        liveQueries: () => clients.backlog(),
        checks: () => ({
          S30: effects.checks,
          S31: keys.checks,
          S32: clients.checks,
          S33: slowTasks.checks,
        }),
      },
    };
  };
}
