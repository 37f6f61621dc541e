/**
 * A node's events as typed data. The `serve` command logs them, and tests wait for them. `level` is
 * a suggestion: `error` needs attention soon, `warn` eventually.
 */
import type { Event, MemberId } from '../../../core/src/index.ts';
import type { PeerRefusalCode } from '../../../wire/src/index.ts';
import { PROBLEMS, type ProblemCode } from './problems.ts';

type EventBody =
  /** The member listens and takes part in the cluster. */
  | {
      readonly type: 'Started';
      readonly id: MemberId;
      readonly clusterId: string;
      readonly incarnation: string;
      readonly peerAddress: string;
      readonly clientAddress: string;
      /** Seed of the core's random numbers, from which it draws its election timeouts. */
      readonly seed: readonly [number, number, number, number];
    }
  /**
   * The data directory was damaged. The message says whether the other members repair it or an
   * operator must.
   */
  | { readonly type: 'StorageWarning'; readonly sentence: string }
  /** About a port for another protocol or for monitoring, or about a request to it. */
  | { readonly type: 'ApiWarning'; readonly sentence: string }
  /** With tables: a dry run has passed, the switch, or a migration begins or ends. */
  | { readonly type: 'Migration'; readonly sentence: string; readonly isWarning?: true }
  /** The member has applied a higher feature level, also when it replays its log. */
  | { readonly type: 'FeatureLevel'; readonly sentence: string }
  /** The state moves between disk and memory. After `inMemory`, the rows are not needed. */
  | {
      readonly type: 'StateMove';
      readonly step: 'toDisk' | 'toMemory' | 'inMemory';
      readonly sentence: string;
    }
  /**
   * A lasting condition that an operator should know about. `ProblemCleared` follows when it ends.
   */
  | {
      readonly type: 'ProblemRaised' | 'ProblemCleared';
      readonly code: ProblemCode;
      /** Distinguishes problems with the same code; '' if there is only one. */
      readonly subject: string;
      readonly sentence: string;
    }
  /** A query threw, or a snapshot could not be taken. The member goes on. */
  | {
      readonly type: 'MachineFailed';
      readonly sentence: string;
      /** With tables: what has failed, such as `The command book`. */
      readonly handler?: string;
      /** The id that a caller or a visitor has got in place of this error's text. */
      readonly errorId?: string;
    }
  /** With tables: code was terminated at twice the time limit, by its own fault or the host's. */
  | {
      readonly type: 'HardStop';
      readonly code: 'HARD_STOP';
      readonly sentence: string;
      /** What was running, such as `The command book`. */
      readonly handler: string;
    }
  /**
   * Time was lost: this member did not run, its disk took long for a write, a follower answered
   * late, or followers were silent when it stepped down. Repetitions are summed up.
   */
  | {
      readonly type: 'Delay';
      readonly kind: 'stall' | 'write' | 'answer' | 'silence';
      /** In a summary, the longest. */
      readonly milliseconds: number;
      readonly sentence: string;
      readonly isWarning?: true;
    }
  | { readonly type: 'Raft'; readonly event: Event }
  | { readonly type: 'PeerConnected'; readonly id: MemberId; readonly address: string }
  | {
      readonly type: 'PeerDisconnected';
      readonly id: MemberId;
      readonly address: string;
      readonly reason: string;
    }
  /** The other member refused this one (`by` them), or this one refused it (`by` us). */
  | {
      readonly type: 'PeerRefused';
      /** The other member's id, or 0 if it is unknown. */
      readonly id: MemberId;
      readonly address: string;
      readonly by: 'us' | 'them';
      readonly code: PeerRefusalCode;
      readonly sentence: string;
    }
  /** The peer was disconnected because it does not read its messages. It may connect again. */
  | { readonly type: 'PeerSlow'; readonly id: MemberId; readonly waitingBytes: number }
  /** Invalid bytes were received, and the connection was closed. */
  | {
      readonly type: 'BadFrame';
      readonly from: 'peer' | 'client';
      readonly address: string;
      readonly code: string;
      readonly reason: string;
    }
  | {
      readonly type: 'ConnectionRefused';
      readonly from: 'peer' | 'client';
      readonly address: string;
      readonly reason: string;
    }
  | { readonly type: 'ClientConnected'; readonly client: string; readonly address: string }
  | {
      readonly type: 'ClientDisconnected';
      readonly client: string;
      readonly address: string;
      readonly reason: string;
    }
  /** The host name on which the member is to listen does not resolve. It tries again. */
  | { readonly type: 'NameUnresolved'; readonly sentence: string }
  /** Bootstrap is in progress: this initial member waits for the others before it may vote. */
  | { readonly type: 'Founding'; readonly sentence: string }
  /** Bootstrap is complete: this initial member may vote from now on. */
  | { readonly type: 'Founded' }
  | { readonly type: 'Joining'; readonly step: string }
  | { readonly type: 'Stopping'; readonly step: string }
  /** Always the last event. */
  | {
      readonly type: 'Stopped';
      readonly code: string;
      readonly sentence: string;
      /** Path of the report about the cause; '' if none was written. */
      readonly report: string;
    };

export type NodeEvent = EventBody & { readonly level: 'debug' | 'info' | 'warn' | 'error' };

const LEVELS: Readonly<Record<Exclude<EventBody['type'], 'ProblemRaised'>, NodeEvent['level']>> = {
  Started: 'info',
  StorageWarning: 'warn',
  ApiWarning: 'warn',
  NameUnresolved: 'warn',
  StateMove: 'info',
  Migration: 'info',
  FeatureLevel: 'info',
  ProblemCleared: 'info',
  MachineFailed: 'warn',
  HardStop: 'warn',
  Delay: 'info',
  Raft: 'info',
  PeerConnected: 'info',
  PeerDisconnected: 'info',
  PeerRefused: 'error',
  PeerSlow: 'warn',
  BadFrame: 'warn',
  ConnectionRefused: 'warn',
  ClientConnected: 'debug',
  ClientDisconnected: 'debug',
  Founding: 'debug',
  Founded: 'info',
  Joining: 'info',
  Stopping: 'info',
  Stopped: 'error',
};

export function eventLog(log: ((event: NodeEvent) => void) | undefined) {
  return (event: EventBody): void => {
    if (log === undefined) return;
    log({ ...event, level: levelOf(event) });
  };
}

function levelOf(event: EventBody): NodeEvent['level'] {
  if (event.type === 'ProblemRaised') return PROBLEMS[event.code].level;
  if (event.type === 'Stopped' && event.code === 'STOPPED') return 'info';
  if (event.type === 'Raft' && event.event.type === 'FollowerLost') return 'warn';
  if ('isWarning' in event && event.isWarning) return 'warn';
  return LEVELS[event.type];
}

export type EventLog = ReturnType<typeof eventLog>;
