/**
 * A member as the nemesis knows it: the faults applied to its process, and the last status that it
 * reported.
 */

import type { MemberView } from '../../../sim/src/index.ts';
import type { MemberId, Raft } from '../../core/src/index.ts';
import type { LocalMember } from '../../server/src/index.ts';
import type { MemberStatus } from '../../wire/src/index.ts';
import type { MemberProxy } from './member-proxy.ts';

export class ChaosMember implements MemberView {
  readonly local: LocalMember;
  readonly proxy: MemberProxy;
  readonly incarnation = '';
  readonly replica = null;
  readonly metDamage = false;
  readonly diskFaults = 'none';
  status: MemberView['status'] = 'down';
  /** The latest status. Null if the member has reported none since its last start. */
  lastStatus: MemberStatus | null = null;
  /** Whether its process should be running. */
  shouldRun = false;
  /** True if its process was signalled to exit, so that the exit is not a finding. */
  isExitExpected = false;
  /** True while the operator removes it, so that it may exit by itself at any time. */
  isLeaving = false;
  /** Number of overlapping pauses. */
  pauses = 0;

  constructor(local: LocalMember, proxy: MemberProxy) {
    this.local = local;
    this.proxy = proxy;
  }

  /** Its id, or 0 if none is assigned yet. */
  get id(): MemberId {
    return this.proxy.id;
  }

  get name(): string {
    return this.local.name;
  }

  get isRunning(): boolean {
    return this.status === 'up' || this.status === 'paused';
  }

  /**
   * The state by which faults choose their targets; the rest of the core is not visible from
   * outside.
   */
  get raft(): Raft | null {
    const { lastStatus } = this;
    if (lastStatus === null || !this.isRunning) return null;
    const {
      role,
      term: currentTerm,
      commitIndex,
      configuration,
      lastIndex,
      firstIndex,
    } = lastStatus;
    const seen = { role, currentTerm, commitIndex, configuration, log: { lastIndex, firstIndex } };
    return seen as unknown as Raft;
  }

  clock(): number {
    return this.lastStatus?.uptime ?? 0;
  }
}
