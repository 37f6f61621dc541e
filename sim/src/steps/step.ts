/**
 * A step of a schedule: the next action of a driver without time, with its text form. Used for
 * finding schedules (exploration), and for playing and shortening them. Members are named n1, n2,
 * ...; steps contain no times.
 */
import type { MemberMessage } from '../../../packages/replica/src/index.ts';
import type { DISK_STEPS } from '../engine/scheduled-faults.ts';

export type ScheduleStep =
  /**
   * A message in flight arrives, is lost, or is duplicated (one copy arrives, the other remains in
   * flight).
   */
  | {
      readonly step: 'deliver' | 'drop' | 'duplicate';
      readonly from: string;
      readonly to: string;
      readonly type: MemberMessage['type'];
      /** The number of earlier messages of this type on this link. */
      readonly ordinal: number;
    }
  /** The member's clock moves to its deadline, and it gets a tick. */
  | { readonly step: 'tick'; readonly member: string }
  /** The member's oldest write in progress becomes durable, and the member is notified. */
  | { readonly step: 'persisted'; readonly member: string }
  /** Volatile state is lost; of the writes in progress the disk keeps the oldest `kept`. */
  | { readonly step: 'crash'; readonly member: string; readonly kept: number }
  /**
   * A crash in which the disk keeps only some sectors of unsynced data (byte-level disks only).
   */
  | { readonly step: 'tear'; readonly member: string }
  | { readonly step: 'restart'; readonly member: string }
  /**
   * Data on the disk is damaged, or the next operation of that kind fails or is misdirected
   * (damage: byte-level disks only).
   */
  | { readonly step: DiskStep; readonly member: string }
  /** A client's command. */
  | { readonly step: 'propose'; readonly member: string }
  /** An operator's single-server change: adds or removes the voter `subject`. */
  | {
      readonly step: 'add' | 'remove';
      readonly member: string;
      readonly subject: string;
    }
  /**
   * Any other membership change by an operator; without changes it leaves a joint configuration.
   */
  | {
      readonly step: 'change';
      readonly member: string;
      readonly mode: 'single' | 'joint' | 'explicit';
      readonly changes: readonly ScheduledChange[];
    }
  /** An operator tells the leader to transfer leadership to `subject`. */
  | { readonly step: 'transfer'; readonly member: string; readonly subject: string }
  /** The member is told that the process of `subject` has ended. */
  | { readonly step: 'peer-down'; readonly member: string; readonly subject: string }
  /** The member is told to start an election, or to take a snapshot. */
  | { readonly step: 'campaign' | 'snapshot'; readonly member: string }
  /** A new member starts, with the next free id and outside every configuration. */
  | { readonly step: 'spawn'; readonly member: string }
  /**
   * The member crashes and its disk is lost: after a restart it runs under its old id without any
   * data.
   */
  | { readonly step: 'wipe'; readonly member: string }
  /** The member's clock moves forward to this value in milliseconds, without a tick. */
  | { readonly step: 'clock'; readonly member: string; readonly shows: number }
  /**
   * A client opens a session, and uses it for writes once it has the answer. The session expires
   * after `timeout` ms without a command.
   */
  | {
      readonly step: 'session';
      readonly member: string;
      readonly client: number;
      readonly timeout: number;
    }
  /** A client writes a key that expires after `ttl` ms; numbered like any other operation. */
  | {
      readonly step: 'expire';
      readonly member: string;
      readonly client: number;
      readonly operation: number;
      readonly key: string;
      readonly ttl: number;
    }
  /**
   * A client's operation, by its number; using a number again repeats the same request. `lease-get`
   * reads under a lease.
   */
  | {
      readonly step: 'put' | 'get' | 'lease-get';
      readonly member: string;
      readonly client: number;
      readonly operation: number;
      readonly key: string;
    };

export type DiskStep = (typeof DISK_STEPS)[number];

export interface ScheduledChange {
  readonly change: 'add' | 'add learner' | 'promote' | 'demote' | 'remove';
  readonly subject: string;
}

/** Formats a step as text, such as `deliver n1->n2 AppendEntries#3` or `crash n1 kept 1`. */
export function formatStep(step: ScheduleStep): string {
  switch (step.step) {
    case 'deliver':
    case 'drop':
    case 'duplicate':
      return `${step.step} ${step.from}->${step.to} ${step.type}#${step.ordinal}`;
    case 'crash':
      return step.kept === 0 ? `crash ${step.member}` : `crash ${step.member} kept ${step.kept}`;
    case 'tear':
      return `crash ${step.member} torn`;
    case 'add':
    case 'remove':
      return `${step.step} ${step.subject} at ${step.member}`;
    case 'change':
      return `${step.mode} ${formatChanges(step.changes)} at ${step.member}`;
    case 'transfer':
    case 'peer-down':
      return `${step.step} ${step.subject} at ${step.member}`;
    case 'clock':
      return `clock ${step.member} ${step.shows}ms`;
    case 'session':
      return `c${step.client} opens a session${formatTimeout(step.timeout)} at ${step.member}`;
    case 'expire':
      return `c${step.client}#${step.operation} put ${step.key} for ${step.ttl}ms at ${step.member}`;
    case 'put':
    case 'get':
    case 'lease-get':
      return `c${step.client}#${step.operation} ${step.step} ${step.key} at ${step.member}`;
    case 'tick':
    case 'persisted':
    case 'restart':
    case 'propose':
    case 'campaign':
    case 'snapshot':
    case 'spawn':
    case 'wipe':
    case 'bit-rot':
    case 'record-rot':
    case 'state-rot':
    case 'memory-rot':
    case 'misdirected-write':
    case 'stale-read':
    case 'short-read':
    case 'read-error':
    case 'write-error':
    case 'fsync-failure':
      return `${step.step} ${step.member}`;
  }
}

/** The default for steps that specify no timeout. */
export const SESSION_TIMEOUT = 60_000;

function formatTimeout(timeout: number): string {
  return timeout === SESSION_TIMEOUT ? '' : ` of ${timeout}ms`;
}

function formatChanges(changes: readonly ScheduledChange[]): string {
  if (changes.length === 0) return 'leave';
  return changes.map(({ change, subject }) => `${change} ${subject}`).join(', ');
}
