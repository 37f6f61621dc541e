/** The data that workers receive: the campaign once, then one task after another. */
import type { KnownFinding, OwnOperations, Scenario } from '../../../../sim/src/index.ts';
import type { Bundle } from '../../../support/src/index.ts';
import type { UnitResult } from './unit.ts';

export interface ScenarioSource {
  /** A path, or the name of a shipped scenario, as `seedraft run` accepts it. */
  readonly file: string;
  readonly text: string;
  /** Origin of a scenario that has no file of its own. */
  readonly origin?: string;
  /** The member names that the scenario may use, if the config fixes them. */
  readonly members?: readonly string[];
  /** The operation names that the scenario's `mix` may use, if there is a config. */
  readonly operations?: OwnOperations;
}

/** The same for every task of a campaign. */
export interface CampaignWork {
  readonly scenarios: readonly ScenarioSource[];
  readonly root: string;
  /** The user's system, if the runs are about one. */
  readonly config?: Pick<Bundle, 'file' | 'module'>;
}

export interface ParsedWork extends CampaignWork {
  /** The scenarios once more, so that workers need no parser. */
  readonly parsed: readonly Scenario[];
  /** The config's known findings, which do not fail the campaign. */
  readonly known?: readonly KnownFinding[] | undefined;
}

export interface WorkerData {
  /** Whether the output of the process goes to a terminal. */
  readonly isTTY: boolean;
  /** Whether results come with their coverage. */
  readonly measures: boolean;
  /** The worker keeps the name of its running handler here. */
  readonly running: SharedArrayBuffer;
}

/** One run. A unit has the same number in every campaign with the same scenarios. */
export interface CampaignTask extends Pick<UnitResult, 'unit' | 'seed'> {
  /** Set for the second run of a unit, which is compared with this. */
  readonly first?: UnitResult;
  /** Runs the unit without its faults instead, if it is about programs. */
  readonly isWithoutFaults?: boolean;
  /** The seed is one of the search without a cluster (solo.ts). */
  readonly isAlone?: boolean;
}
