/**
 * What the search by steps needs from a system. Members are numbered from 0. The search may ask for
 * any step, since the target ignores those that the system's fault assumptions rule out. A step
 * that breaks a rule throws.
 */

export interface SentMessage {
  readonly from: number;
  readonly to: number;
  /** The message's type, as an index into the list of all types. */
  readonly type: number;
}

export interface LastStep {
  readonly member: number;
  /** A hash of the types of the step's input and effects, which is equal for similar steps. */
  readonly kind: number;
  /** Whether the step reached a moment that the system considers important, such as an election. */
  readonly isMoment: boolean;
}

export interface SearchTarget<Message extends SentMessage = SentMessage> {
  /** The number of members, at most 30. */
  readonly size: number;
  /** The members of each role. Default: all have the same one. */
  readonly roles?: readonly (readonly number[])[] | undefined;
  readonly hasClients: boolean;
  readonly mayReorder: boolean;
  readonly mayLoseDisks?: boolean;
  /** The number of steps that members have taken. */
  readonly steps: number;
  readonly last: LastStep;
  /** The target appends each new message here, and the search empties the list. */
  readonly sent: Message[];

  isRunning(member: number): boolean;
  /** Whether the member has a write that is not durable. */
  isWriting(member: number): boolean;
  /** Whether a crash could now keep only a part of one write. */
  mayTear?(member: number): boolean;
  /**
   * When the member's next tick is due, in simulated time and not by its own clock, or Infinity.
   */
  dueAt(member: number): number;
  /** The members that probably accept requests, such as an old and a new leader. */
  servers(): readonly number[];

  /** Delivers a message. Calling this again with the same message delivers a duplicate. */
  deliver(message: Message): void;
  /** Makes the member's oldest pending write durable. */
  persist(member: number): void;
  tick(member: number): void;
  /** With `losesDisk`, the member also loses its disk, or a part of it. */
  crash(member: number, losesDisk: boolean): void;
  restart(member: number): void;
  /** A client sends a new request or a retry. */
  request(member: number): void;
  /** Takes any step that has no method above, such as a wait or a jump of a clock. */
  disturb(member: number): void;
}
