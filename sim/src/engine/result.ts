import type { Operation } from '../../../packages/check/src/index.ts';
import type { StateMachine } from '../../../packages/replica/src/index.ts';
import type { Observer, WorldView } from '../plan/observer.ts';
import type { FaultPlan, Plan } from '../plan/plan.ts';
import type { PlannedCall, SearchDepth } from '../plan/search.ts';
import type { Checkpoint } from '../time/choices.ts';
import type { EntryHistory } from '../violations/broken-entry.ts';
import type { LogConflict } from '../violations/conflict.ts';
import type { FindingIdentity, Sought } from '../violations/identity.ts';
import type { ImpossibleHistory } from '../violations/impossible.ts';
import type { MachineFinding } from '../violations/machine.ts';
import type { ViolationSubject } from '../violations/text.ts';
import type { OperationOutcomes } from './outcomes.ts';
import type { RaceFinding, RaceReport } from './races.ts';
import type { OperationCounts } from './tally.ts';

/** Options for watching or debugging a run. */
export interface Debugging {
  /** Gets each log line, with its event, time and member. */
  readonly onLog?: ((line: string) => void) | undefined;
  /** Called with new trace lines while programs run. The result also contains all of them. */
  readonly onTrace?: ((lines: readonly string[]) => void) | undefined;
  /** Called about once a second with a description of what keeps the programs busy, or null. */
  readonly onExchange?: ((sentence: string | null) => void) | undefined;
  /** A debugger stops at this event. */
  readonly breakAt?: number | undefined;
}

/** Options for a run of any kind. */
export interface PlayOptions {
  /** @internal */
  readonly debugging?: Debugging;
  /**
   * @internal Decides which bug to report if the run finds several. The default is the value that
   * `seeking` has attached to the system under test.
   */
  readonly sought?: Sought | undefined;
  /** Observers that are called before the rules, and so also see the step that breaks one. */
  readonly earlyObservers?: (world: WorldView) => readonly Observer[];
  /** Observers that are called after the rules. */
  readonly observers?: (world: WorldView) => readonly Observer[];
  /** @internal Lets the run check large states of a user's machine less often, and is called if it does. */
  readonly onFewerChecks?: (() => void) | undefined;
  /** Ids of the rules to check; default: all. */
  readonly rules?: readonly string[];
  /**
   * Replaces the built-in key-value state machine, under the same workload; the clients' results
   * are then not checked.
   */
  readonly machine?: () => StateMachine;
  readonly record?: {
    readonly choices?: boolean;
    readonly history?: boolean;
    readonly trace?: boolean | TraceRange;
    /** Records every member's digest after these events, or after each `every`th of them. */
    readonly digests?: DigestRange;
  };
  /** Stops after this many events, without a check at the end. */
  readonly stopAt?: number;
  /** @internal Tells what a search for races is doing, and each finding as soon as it is made. */
  readonly onProgress?: (progress: string | RaceFinding) => void;
}

/** @internal A crash of a program that the config lists as `known`. */
export interface KnownCrash {
  readonly identity: FindingIdentity;
  /** How often a program was restarted after it. */
  readonly restarts: number;
  /** Whether the run has ended there. */
  readonly isCutShort: boolean;
}

export interface RunResult {
  readonly verdict: RunVerdict;
  /** The broken rule: S1..S29, L1..L9, LIN, or EXPECT if an expected violation did not occur. */
  readonly rule: string | null;
  /** The sub-id of the failed check, such as `S22.frame`. Absent if it has none. */
  readonly check?: string;
  /** What the violation is about. Absent for a user's rule, which gives only a message. */
  readonly subject?: ViolationSubject;
  /** `sentence` without the states of the members. Absent if it lists none. */
  readonly summary?: string;
  /** The definition of that rule, if it belongs to a user's protocol. */
  readonly definition?: string;
  /** @internal The fields of a violation of LIN. */
  readonly impossible?: ImpossibleHistory;
  /**
   * @internal If the rule `logsAgree` was broken: the two entries that conflict, and their index.
   */
  readonly conflict?: LogConflict;
  /** @internal If a rule of `logRules` was broken: what the members have done with the entry. */
  readonly entryHistory?: EntryHistory;
  /** The fields of a mistake in the user's machine. */
  readonly finding?: MachineFinding;
  /** Identifies the violation. A passing run has it too if its scenario expected a violation. */
  readonly identity?: FindingIdentity;
  /** The bugs from the user's `known` list that this run hit, apart from the one in `identity`. */
  readonly known?: readonly FindingIdentity[];
  /** @internal */
  readonly knownCrashes?: readonly KnownCrash[];
  /** @internal For programs: the code under test seems to be in the client. */
  readonly testsClients?: true;
  /** Describes the violation. */
  readonly sentence: string | null;
  /** Why the run is inconclusive, or an error. */
  readonly reason: string | null;
  /** 16 hexadecimal digits over all events and their results. */
  readonly hash: string;
  readonly events: number;
  readonly simulatedMicros: number;
  readonly operations: Readonly<OperationCounts>;
  /** For programs: how their operations ended, by name. */
  readonly outcomes?: readonly OperationOutcomes[];
  /** For programs: the limits of the simulator that they met, unless `reason` names them. */
  readonly limits?: readonly string[];
  /** For programs: what they changed in built-in objects, which all hosts of a run share. */
  readonly sharedChanges?: readonly string[];
  /** For a search without a cluster: how far it has got. */
  readonly search?: SearchDepth;
  /** The steps that ran without a cluster. Those of a search are its shrunk finding. */
  readonly calls?: readonly PlannedCall[];
  /**
   * Set if the seed ran as a search over many short runs (`search: steps`): the steps of the last
   * run. The other fields of this result describe that run.
   */
  readonly schedule?: readonly string[];
  /**
   * If a search by steps found nothing: the totals of its runs. The counts below cover them all.
   */
  readonly searched?: Readonly<Record<'runs' | 'events' | 'simulatedMicros', number>>;
  /**
   * With `bare: true` (Raft cores only), one seed may run several clusters in a row. This field
   * then holds the settings and faults of the last cluster, which is the one that this result
   * describes. If all clusters passed, `searched` and the counts below are totals over all of them.
   */
  readonly cluster?: Plan;
  /**
   * @internal If the seed ran several clusters with `bare: true` and all of them passed, this
   * combines the hashes of their runs.
   */
  readonly seriesHash?: string;
  /** For a search for races. */
  readonly races?: RaceReport;
  /** Names a real server that has answered the same requests in two ways. */
  readonly unrepeatable?: string;
  readonly faults: Readonly<Record<string, number>>;
  /**
   * @internal How often each fault took effect. Unlike `faults`, this counts by the fault's name,
   * and not by variants such as `disk-error:read`.
   */
  readonly strikes?: Readonly<Record<string, number>>;
  /** @internal For a protocol with `leads`: how often another member was seen to take the lead. */
  readonly leaderChanges?: number;
  /** The planned faults that did not strike, written or drawn. */
  readonly missedFaults?: readonly MissedFault[];
  /**
   * For a machine of `defineMachine`: how often each command, query and timer ran. For a protocol:
   * its operations, moments and rules, and the options that were ignored.
   */
  readonly handlers?: readonly HandlerCount[];
  /** What a machine did that is a mistake in most code, but not in all. */
  readonly warnings?: readonly string[];
  readonly rules: Readonly<Record<string, number>>;
  readonly messages: Readonly<Record<string, number>>;
  readonly sometimes: Readonly<Record<string, number>>;
  /** Counts of other notable events, by name. */
  readonly notes: Readonly<Record<string, number>>;
  readonly checkpoints: readonly Checkpoint[];
  readonly choices?: Int32Array;
  readonly history?: readonly Operation[];
  readonly trace?: readonly string[];
  readonly digests?: readonly string[];
}

export type DigestRange = readonly [from: number, to: number, every?: number];

export interface MissedFault extends Pick<FaultPlan, 'id' | 'fault' | 'at'> {
  /** `waiting`: for a moment that never came, such as a commit. `not due`: the run ended before. */
  readonly reason: 'no target' | 'waiting' | 'not due';
}

/**
 * How often a run has exercised one part of the system. If `accepted` adds up to zero over all runs,
 * the part is reported as not tested, under the name `KIND NAME`.
 */
export interface HandlerCount {
  readonly kind:
    | 'command'
    | 'query'
    | 'timer'
    | 'migration'
    | 'effect'
    | 'operation'
    | 'moment'
    | 'rule'
    | 'option'
    /** A branch of a schema without a valid value. It fails even a short campaign. */
    | 'branch'
    /** Any other check that a run may be unable to make. It fails only a full campaign. */
    | 'check';
  readonly name: string;
  /** For a branch or a check: what to print after `not tested:`, with the remedy. */
  readonly sentence?: string;
  /**
   * For a timer or a migration: its runs. For an effect: how often it was emitted. An entry of the
   * log counts once, however many members apply it.
   */
  readonly accepted: number;
  readonly rejected: number;
  /** The sorted codes of the rejections. Only a handler that was never accepted has them. */
  readonly codes?: readonly string[];
}

/**
 * How a run ended. `mistake` means that the user's workload or model broke its contract, so the run
 * says nothing about the cluster.
 */
export type RunVerdict = 'pass' | 'violation' | 'liveness' | 'inconclusive' | 'mistake' | 'error';

/** Events [from, to) are traced. */
export interface TraceRange {
  readonly from: number;
  readonly to: number;
}

/** Converts the `trace` option to a range. Returns null if nothing is traced. */
export function rangeOf(asked: boolean | TraceRange = false): TraceRange | null {
  if (asked === false) return null;
  return asked === true ? { from: 0, to: Infinity } : asked;
}
