/** Messages between members that are no part of Raft. */
import type { MemberId } from 'seedraft/core';

/** A message between first members. It has no term, since Raft does not use it. */
export interface Meet {
  readonly type: 'Meet';
  readonly from: MemberId;
  readonly to: MemberId;
  readonly term: 0;
  /** The incarnation that the sender has recorded for the receiver; '' if none. */
  readonly held: string;
  /** The sender wants to know which incarnation is recorded for it. */
  readonly asks: boolean;
}

/** Facts that the driver knows about its own process. */
export interface ProcessFacts {
  /**
   * 32 random hex digits, new at each start. Two processes never share them, though they may share
   * a data directory.
   */
  readonly process: string;
  readonly version: string;
  readonly name: string;
  readonly peerAddress: string;
  readonly clientAddress: string;
  /** Absent: unknown, as for members before 0.3.0. It is announced again when it changes. */
  readonly limit?: StateLimit;
}

/** A member is at its limit when `machine.size` or `machine.heapBytes` exceeds these. */
export interface StateLimit {
  readonly bytes: number;
  readonly heapBytes: number;
  /** The member is at its limit now. Absent: it is not. */
  readonly isFull?: true;
}

/** The first message on each connection between members, sent by the member that connected. */
export interface About extends ProcessFacts {
  readonly type: 'About';
  readonly from: MemberId;
  readonly to: MemberId;
  readonly term: 0;
  /** The highest feature level that its build supports. */
  readonly level: number;
}
