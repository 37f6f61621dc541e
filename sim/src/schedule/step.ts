/**
 * The steps of a schedule, and their text; parse.ts reads it. Most steps suit any system. Raft and
 * protocols each have some of their own, for their clients, operators and disks.
 */

export type ScheduleStep = (CommonStep | RaftStep | ProtocolStep) & {
  /** Identifies the step while it is being shrunk. */
  readonly id?: number | undefined;
};

export type StepNamed<Name extends ScheduleStep['step']> = ScheduleStep & { readonly step: Name };

type CommonStep =
  | { readonly step: 'wait'; readonly micros: number }
  | MessageStep
  | { readonly step: 'tick' | 'persisted' | 'restart' | 'wipe'; readonly member: string }
  /** `kept` counts what survives of the pending writes. */
  | { readonly step: 'crash'; readonly member: string; readonly kept: number }
  /** `amount` is the ppm of a drift, or the µs of a jump. */
  | { readonly step: 'drift' | 'jump'; readonly member: string; readonly amount: number }
  /** A protocol's disk has only `bit-rot`. */
  | { readonly step: (typeof DISK_STEPS)[number]; readonly member: string }
  /** Must be the last step: all faults end, and the run continues as a timed run. */
  | { readonly step: 'heal' };

/** A message arrives at `member`, or is lost. After `duplicate`, a copy of it stays in transit. */
export interface MessageStep {
  readonly step: 'deliver' | 'duplicate' | 'drop';
  readonly from: string;
  readonly member: string;
  readonly type: string;
  /** Which message of this type on this link, counting from 0. Default: the latest. */
  readonly ordinal: number | undefined;
  /**
   * The step that sent the message, and which of its messages of this type on this link it was.
   * Unlike the ordinal, this stays valid when other steps are removed.
   */
  readonly source?: { readonly id: number | undefined; readonly position: number };
}

/** Data on the disk is damaged, or its next operation of that kind goes wrong. */
export const DISK_STEPS = [
  'bit-rot',
  'record-rot',
  'state-rot',
  'memory-rot',
  'misdirected-write',
  'stale-read',
  'short-read',
  'read-error',
  'write-error',
  'fsync-failure',
] as const;

type ProtocolStep =
  | RequestStep
  /** The next answer to this operation is lost. */
  | { readonly step: 'lose'; readonly client: number; readonly operation: number }
  /** From now on the member's writes wait for `persisted`, as those of Raft always do. */
  | { readonly step: 'stall'; readonly member: string }
  | { readonly step: 'begin' | 'end'; readonly member: string; readonly fault: string };

export interface RequestStep {
  readonly step: 'request';
  readonly member: string;
  readonly client: number;
  readonly operation: number;
  readonly f: string;
  readonly input: unknown;
  readonly mode: 'readOnly' | 'retry' | undefined;
}

type RaftStep =
  | StoreStep
  /** A client opens a session, and uses it for writes once it has the answer. */
  | {
      readonly step: 'session';
      readonly member: string;
      readonly client: number;
      readonly timeout: number;
    }
  /** `spawn` starts a member with the next free id, outside every configuration. */
  | { readonly step: 'propose' | 'campaign' | 'snapshot' | 'spawn'; readonly member: string }
  /** A crash in which a disk of bytes keeps only some sectors of unsynced data. */
  | { readonly step: 'tear'; readonly member: string }
  /** The member's clock moves forward to this value in ms. */
  | { readonly step: 'clock'; readonly member: string; readonly shows: number }
  /** `peer-down` tells the member that the process of `subject` has ended. */
  | {
      readonly step: 'add' | 'remove' | 'transfer' | 'peer-down';
      readonly member: string;
      readonly subject: string;
    }
  /** Any change of members. Without changes, it leaves a joint configuration. */
  | {
      readonly step: 'change';
      readonly member: string;
      readonly mode: 'single' | 'joint' | 'explicit';
      readonly changes: readonly ScheduledChange[];
    };

/** An operation on the built-in store. Using a client's number again repeats that request. */
export interface StoreStep {
  readonly step: 'put' | 'get' | 'lease-get';
  readonly member: string;
  readonly client: number;
  readonly operation: number;
  readonly key: string;
  /** The ms after which the key of a `put` expires. */
  readonly ttl?: number;
}

export interface ScheduledChange {
  readonly change: 'add' | 'add learner' | 'promote' | 'demote' | 'remove';
  readonly subject: string;
}

/** The timeout in ms of a session whose step names none. */
export const SESSION_TIMEOUT = 60_000;

/** Returns the names of all members that a step mentions. */
export function membersIn(step: ScheduleStep): string[] {
  if (!('member' in step)) return [];
  if ('from' in step) return [step.from, step.member];
  if ('subject' in step) return [step.subject, step.member];
  if ('changes' in step) return [...step.changes.map(({ subject }) => subject), step.member];
  return [step.member];
}

/** Formats a step as text, such as `deliver n1->n2 AppendEntries#3` or `crash n1 kept 1`. */
export function formatStep(one: ScheduleStep): string {
  switch (one.step) {
    case 'wait':
      return `wait ${one.micros / 1000}ms`;
    case 'heal':
      return 'heal';
    case 'deliver':
    case 'duplicate':
    case 'drop':
      return `${one.step} ${one.from}->${one.member} ${one.type}${one.ordinal === undefined ? '' : `#${one.ordinal}`}`;
    case 'crash':
      return `crash ${one.member}${one.kept > 0 ? ` kept ${one.kept}` : ''}`;
    case 'tear':
      return `crash ${one.member} torn`;
    case 'drift':
      return `drift ${one.member} ${one.amount}ppm`;
    case 'jump':
      return `jump ${one.member} ${one.amount / 1000}ms`;
    case 'clock':
      return `clock ${one.member} ${one.shows}ms`;
    case 'request': {
      const input = one.input === null ? '' : ` ${JSON.stringify(one.input)}`;
      return `c${one.client}#${one.operation} ${one.f}${input} at ${one.member}${one.mode ? `, ${one.mode}` : ''}`;
    }
    case 'lose':
      return `lose answer to c${one.client}#${one.operation}`;
    case 'begin':
    case 'end':
      return `${one.step} ${one.fault} at ${one.member}`;
    case 'put':
    case 'get':
    case 'lease-get': {
      const ttl = one.ttl === undefined ? '' : ` for ${one.ttl}ms`;
      return `c${one.client}#${one.operation} ${one.step} ${one.key}${ttl} at ${one.member}`;
    }
    case 'session': {
      const timeout = one.timeout === SESSION_TIMEOUT ? '' : ` of ${one.timeout}ms`;
      return `c${one.client} opens a session${timeout} at ${one.member}`;
    }
    case 'add':
    case 'remove':
    case 'transfer':
    case 'peer-down':
      return `${one.step} ${one.subject} at ${one.member}`;
    case 'change': {
      const changes = one.changes.map(({ change, subject }) => `${change} ${subject}`);
      return `${one.mode} ${changes.join(', ') || 'leave'} at ${one.member}`;
    }
    default:
      return `${one.step} ${one.member}`;
  }
}
