/** The data that workers receive: the campaign once, then one task after another. */
import type { Bundle } from '../../support/bundle.ts';

export interface ScenarioSource {
  /** A path, or the name of a shipped scenario, as `seedraft run` accepts it. */
  readonly file: string;
  readonly text: string;
  /** Origin of a scenario that has no file of its own. */
  readonly origin?: string;
  /** The member names that the scenario may use, if the config fixes them. */
  readonly members?: readonly string[];
}

/** The same for every task of a campaign. */
export interface CampaignWork {
  readonly scenarios: readonly ScenarioSource[];
  readonly root: string;
  /** The user's system, if the runs are about one. */
  readonly config?: Pick<Bundle, 'file' | 'module'>;
}

export interface WorkerData {
  readonly campaign: CampaignWork;
  /** Whether results come with their coverage. */
  readonly measures: boolean;
}

/**
 * The units [from, to). A unit has the same number in every campaign with the same scenarios.
 */
export interface CampaignTask {
  readonly from: number;
  readonly to: number;
}

/** A task with the shared memory in which its worker records its progress (watch.ts). */
export interface WatchedWork extends CampaignTask {
  readonly pulse: Int32Array;
  /** The seed of each unit. */
  readonly seeds: readonly string[];
  /** Runs the unit without its faults instead, if it is about programs. */
  readonly isWithoutFaults?: boolean;
}
