/** Messages between members that are not part of Raft. */
import type { MemberId } from 'seedraft/core';

/** A bootstrap message between initial members. Its term is 0, since Raft does not use it. */
export interface Meet {
  readonly type: 'Meet';
  readonly from: MemberId;
  readonly to: MemberId;
  readonly term: 0;
  /** The incarnation that the sender has recorded for the receiver; '' if none. */
  readonly held: string;
  /** Whether the sender wants to know which incarnation is recorded for it. */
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
  /** The state limit, announced again when it changes. Members before 0.3.0 omit it. */
  readonly limit?: StateLimit;
}

/** A member is at its limit when `machine.size` or `machine.heapBytes` exceeds these. */
export interface StateLimit {
  readonly bytes: number;
  readonly heapBytes: number;
  /** Present while the member is at its limit. */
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
