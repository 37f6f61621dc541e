/**
 * A recording: one run as plain JSON, with enough detail to draw it, explain it, and show the state
 * at any event. An observer writes it while the plan is run again (recorder/record.ts), so other
 * runs pay nothing.
 *
 * Events are numbered from 0, as in traces and choice logs. Times are true simulated time in
 * integer microseconds; in a schedule each step counts a millisecond. Endpoints are `n1` for
 * members, `c0` for clients, and `world` for faults and operators. Lists are in the order of
 * events.
 */

import type { Index, Role, Term } from '../../../../packages/core/src/index.ts';
import type { Loss } from '../../engine/link.ts';
import type { EventKind } from '../../time/choices.ts';
import type { Micros } from '../../time/clock.ts';

/** Raised when the format changes incompatibly. */
export const RECORDING_FORMAT = 1;

/** `n1`, `c0`, or `world`. */
export type Endpoint = string;
export type EventNumber = number;

export interface Recording {
  readonly header: RecordingHeader;
  /** All events of the run. An event's number is its index. */
  readonly events: readonly RecordedEvent[];
  /** The messages, in the order of sending. */
  readonly messages: readonly RecordedMessage[];
  /** Ascending by event; `stateAt` applies them. */
  readonly states: readonly StateChange[];
  readonly faults: readonly FaultBar[];
  /** In the order of invocation. */
  readonly operations: readonly RecordedOperation[];
}

export interface RecordingHeader {
  readonly format: typeof RECORDING_FORMAT;
  readonly scenario: string;
  readonly seed: string;
  readonly verdict: 'pass' | 'violation' | 'liveness' | 'inconclusive' | 'mistake' | 'error';
  /** The broken rule (`S1`, `L1`, `LIN`, `EXPECT` or a user's rule), or null. */
  readonly rule: string | null;
  /** The sub-id of the failed check, such as `S22.frame`. Absent if it has none. */
  readonly check?: string;
  /** The violation's message, or null if no rule was broken. */
  readonly sentence: string | null;
  /** `sentence` without the states of the members. Absent if it lists none. */
  readonly summary?: string;
  /** The likely cause of the violation, if one is known. */
  readonly cause?: string;
  /** @internal Present if a rule was broken. */
  readonly diagnosis?: Diagnosis;
  /** Why the run is inconclusive, or an error. */
  readonly reason: string | null;
  readonly hash: string;
  readonly eventCount: number;
  readonly simulatedMicros: Micros;
  /** All members by id, including spares and replacements. */
  readonly members: readonly { readonly id: number; readonly name: string }[];
  /** Clients of the plan; the liveness phase adds more. */
  readonly clients: number;
  /** True for a run of `schedule:` steps, whose times only give the order. */
  readonly isSchedule: boolean;
  /**
   * The event that broke the rule, or the last one if the rule was checked at the end. Null if no
   * rule was broken.
   */
  readonly violation: EventNumber | null;
  /** True if the rule was checked after the last event: LIN, S21, or a liveness bound. */
  readonly isJudgedAtEnd: boolean;
  readonly about: About;
  /** @internal Not for Raft: the fields, such as `tx=2`, of messages about the violation. */
  readonly identifiers?: readonly string[];
  /** The liveness phase, or null if the run did not reach it. */
  readonly liveness: {
    readonly at: Micros;
    /** The first event of the phase. */
    readonly event: EventNumber;
    /** The healed majority. */
    readonly core: readonly string[];
    readonly outsiders: readonly Outsider[];
  } | null;
  /** The user's protocol. Absent in a run of a Raft cluster. */
  readonly protocol?: {
    readonly name: string;
    /** The types of its messages. */
    readonly messages: readonly string[];
    /** The definition of the broken rule if it is the user's, and otherwise null. */
    readonly definition: string | null;
  };
  /** @internal The hosts whose programs drive cores, and so have terms and logs. */
  readonly drivers?: readonly string[];
  /** @internal Of programs: the steps to add to the diagnosis if the failure needs split writes. */
  readonly splitReads?: Diagnosis['steps'];
  /** @internal Of programs: writes were split, but only those of HTTP, WebSocket or a database. */
  readonly splitsOnlyKnownProtocols?: boolean;
  /** @internal Of a run without a cluster: each step, with the rows that it has changed. */
  readonly calls?: readonly StateComparison[];
}

/** A member that the liveness phase leaves out of the healed majority. */
export interface Outsider {
  readonly member: string;
  readonly failure: 'down' | 'cut off' | 'sends nothing' | 'receives nothing';
  /** The first event after the drill has healed the member too, or null. */
  readonly healedBy: EventNumber | null;
}

/** A failure in the user's terms. In its texts, code is between backticks. */
export interface Diagnosis {
  /** What went wrong, in one sentence. */
  readonly headline: string;
  /** A few more sentences, the most telling first. */
  readonly details: readonly string[];
  /** Equal for failures that most likely come from one mistake. */
  readonly kind: string;
  /** The failing step. A rule that is checked at the end may blame an earlier event. */
  readonly event: EventNumber;
  /** The key, or the part of the state, that the steps are about. */
  readonly subject: string | null;
  /** The operations and faults that touched it, ascending by event. */
  readonly steps: readonly { readonly event: EventNumber; readonly why: string }[];
  /** True if the steps are all that matters, and the way of messages and entries does not. */
  readonly isComplete: boolean;
  readonly states: readonly StateComparison[];
  /** The operations that have no legal order, by invocation. */
  readonly history: readonly HistoryBar[];
  /** Without a cluster: the lines that show the steps and their changed rows. */
  readonly calls?: readonly string[];
  /** Without a cluster: the same steps as a unit test, whose config is the variable `config`. */
  readonly test?: { readonly name: string; readonly body: readonly string[] };
}

/** Two states side by side: before and after a step, or on two members. */
export interface StateComparison {
  readonly title: string;
  readonly labels: readonly [string, string];
  readonly rows: readonly {
    readonly path: string;
    readonly values: readonly [string, string];
    readonly isChanged: boolean;
  }[];
  /** The number of further rows. */
  readonly leftOut: number;
}

export interface HistoryBar extends Pick<RecordedOperation, 'client' | 'invoked' | 'returned'> {
  /** The call with its result. */
  readonly text: string;
  /** The event in which it took effect, or else its last one. */
  readonly event: EventNumber;
  /** True for the operation that cannot be placed. */
  readonly isFailing: boolean;
}

export interface RecordedEvent {
  readonly number: EventNumber;
  readonly time: Micros;
  readonly where: Endpoint;
  readonly kind: keyof typeof EventKind;
  /** The input, in one line. */
  readonly what: string;
  /**
   * Its direct causes, ascending: the event that sent the message, the event that made the request,
   * and the previous event at the same endpoint.
   */
  readonly causes: readonly EventNumber[];
  /** Its actions, in order. For sent messages see `RecordedMessage.sentBy`. */
  readonly did: readonly Action[];
}

interface AnyAction {
  /**
   * The member concerned, or null. It need not be the event's own, since a fault crashes others.
   */
  readonly member: string | null;
  /** The action as a trace prints it. */
  readonly line: string;
}

export type Action = AnyAction &
  (
    | { readonly type: 'role'; readonly role: Role; readonly term: Term; readonly reason: string }
    | { readonly type: 'term'; readonly term: Term; readonly before: Term }
    /** votedFor was set in memory; the write that makes it durable is a `persist`. */
    | { readonly type: 'vote'; readonly term: Term; readonly votedFor: string }
    /** A write began. */
    | {
        readonly type: 'persist';
        readonly seq: number;
        readonly term: Term;
        readonly votedFor: string | null;
        /** The index from which entries were removed first, or 0. */
        readonly truncateFrom: Index;
        readonly entries: readonly LogRun[];
        readonly snapshotIndex: Index;
        /** When it became durable, or null if it never did. */
        readonly durableAt: Micros | null;
      }
    | { readonly type: 'commit' | 'apply'; readonly entries: readonly LogRun[] }
    | { readonly type: 'restore'; readonly index: Index; readonly term: Term }
    | { readonly type: 'configuration'; readonly index: Index }
    /** The core answered a request. */
    | { readonly type: 'reply'; readonly outcome: string; readonly index: Index }
    | { readonly type: 'read'; readonly operation: number | null; readonly readIndex: Index }
    | { readonly type: 'boot'; readonly term: Term; readonly votedFor: string | null }
    | { readonly type: 'down' | 'wiped' }
    | { readonly type: 'fault'; readonly fault: string; readonly phase: 'inject' | 'heal' }
    | { readonly type: 'invoke' | 'complete'; readonly operation: number }
    /** An effect is committed, or a run of it begins or ends. `effect` is the start of its key. */
    | { readonly type: 'effect'; readonly effect: string }
    /** A step of a schedule that came just after this event, and has caused none itself. */
    | { readonly type: 'step'; readonly step: string }
    // Of a user's protocol:
    | { readonly type: 'start' | 'log' | 'moment' }
    | {
        readonly type: 'write';
        /**
         * What became of it. A crash gives `kept`, `torn` or `undone`; null means still pending at
         * the end.
         */
        readonly fate: 'durable' | 'kept' | 'torn' | 'undone' | null;
      }
    | { readonly type: 'answer'; readonly operation: number }
    /** The result of `state()` has changed. */
    | { readonly type: 'change'; readonly changes: string }
    /** Anything else worth a line. */
    | { readonly type: 'note' }
  );

/** Entries first..last, all of one term. */
export interface LogRun {
  readonly first: Index;
  readonly last: Index;
  readonly term: Term;
}

export interface RecordedMessage {
  readonly id: number;
  readonly from: Endpoint;
  readonly to: Endpoint;
  readonly type: string;
  /** The number of earlier messages of this type on this link; copies share it. */
  readonly ordinal: number;
  readonly isCopy: boolean;
  /** The content in one line: `term=4 last=11@3`. */
  readonly detail: string;
  readonly facts: MessageFacts;
  readonly sentBy: EventNumber;
  readonly sentAt: Micros;
  /**
   * The planned arrival; a held message arrives later. Null if it was lost at once, or a schedule
   * never delivered it.
   */
  readonly arrivesAt: Micros | null;
  /** The event that received it, or null if it was lost or still in transit at the end. */
  readonly deliveredAt: EventNumber | null;
  readonly lost: {
    /** `down` means that the receiver was down, or crashed before it handled the message. */
    readonly reason: Loss;
    readonly at: Micros;
  } | null;
}

/** The fields of a message that explanations and pictures use. */
export interface MessageFacts {
  readonly term?: Term;
  /** A vote or pre-vote reply. */
  readonly granted?: boolean;
  /** AppendEntries; a heartbeat has no entries. */
  readonly entries?: readonly LogRun[];
  readonly prevIndex?: Index;
  readonly prevTerm?: Term;
  readonly commit?: Index;
  /** AppendEntriesReply. */
  readonly success?: boolean;
  readonly matchIndex?: Index;
  /** RequestVote, PreVote: the candidate's last entry. */
  readonly lastIndex?: Index;
  readonly lastTerm?: Term;
  /** InstallSnapshot. */
  readonly snapshotIndex?: Index;
  readonly round?: number;
  /** A user's protocol: the scalar fields at any depth, as `tx=2`. */
  readonly marks?: readonly string[];
  /** A user's protocol: the checksum of the whole message, if `detail` is shortened. */
  readonly checksum?: number;
  /** Values that the violation mentions, and that are new to the receiver. */
  readonly brings?: readonly string[];
  /** Programs: the number of its connection, from 1. */
  readonly connection?: number;
  /** For a statement or its answer: the server, and the number of its transaction block, if any. */
  readonly database?: string;
  readonly transaction?: number;
  /** A client's request or its answer; absent when a session is opened. */
  readonly operation?: number;
  /** The client's attempt, from 1. */
  readonly attempt?: number;
  /** Why a member refused a client's request. */
  readonly refused?: string;
  /** Only on a bandwidth-limited link: the message's size, and how long it was queued. */
  readonly size?: number;
  readonly waited?: Micros;
}

/** The visible state of a member. */
export interface MemberState {
  readonly status: 'up' | 'down' | 'paused' | 'gone';
  // While a member is down, the rest is as it was before.
  readonly role: Role;
  readonly term: Term;
  /** The candidate that it voted for, or null. */
  readonly votedFor: string | null;
  /** The leader that it follows, or null. */
  readonly leader: string | null;
  readonly commitIndex: Index;
  readonly lastApplied: Index;
  /** The last entry known to be durable on its own disk. */
  readonly durableIndex: Index;
  /** The last index in its latest snapshot, or 0. */
  readonly snapshotIndex: Index;
  /** The first entry in its log; one more than the last index if the log is empty. */
  readonly firstIndex: Index;
  /** The entries in its log, ascending and without gaps. */
  readonly log: readonly LogRun[];
  /**
   * The state of a member of a user's protocol. Only this, `status` and `role` have a meaning then.
   */
  readonly own?: UserState;
}

/** The visible state of a member of a user's protocol, as shortened text. */
export interface UserState {
  /** The result of `state()`, by field. */
  readonly fields: Texts;
  /** The durable records, by key. */
  readonly records: Texts;
}

export type Texts = Readonly<Record<string, string>>;

/** Changes to a `UserState`. A key that is null was removed, and an absent one is unchanged. */
export interface UserPatch {
  readonly fields?: Readonly<Record<string, string | null>>;
  readonly records?: Readonly<Record<string, string | null>>;
}

/** A change of one member's state. Absent fields are unchanged. */
export interface StateChange {
  readonly event: EventNumber;
  readonly member: string;
  readonly set: Partial<Omit<MemberState, 'log' | 'own'>> & {
    readonly log?: LogPatch;
    readonly own?: UserPatch;
  };
}

/** `runs` replaces the log from index `from` on. */
export interface LogPatch {
  readonly from: Index;
  readonly runs: readonly LogRun[];
}

export interface FaultBar {
  /** `partition`, `crash`, ...; `stop` and `recovery` for events that members cause themselves. */
  readonly name: string;
  readonly sentence: string;
  /** The members that the fault affects. */
  readonly members: readonly string[];
  /** True if this only announces the fault, and a later bar shows its effect. */
  readonly isPending?: boolean;
  /** True if the fault has a duration. If `to` is null, it lasts to the end of the run. */
  readonly isLasting?: boolean;
  readonly event: EventNumber;
  readonly from: Micros;
  /** When it ended, or null if it has no duration or was never healed. */
  readonly to: Micros | null;
  readonly healedBy: EventNumber | null;
}

export interface RecordedOperation {
  /** From 1, unique in the run. */
  readonly id: number;
  readonly client: Endpoint;
  readonly f: string;
  /** Here and in `output`, a part that JSON lacks, such as bytes, is `{ $shown: text }`. */
  readonly input: unknown;
  /** The result if `outcome` is `ok`, and otherwise null. */
  readonly output: unknown;
  /** `info` means unknown for ever, and `open` not finished when the run ended. */
  readonly outcome: 'ok' | 'fail' | 'info' | 'open';
  readonly readOnly: boolean;
  /** `write`, `linearizable`, `lease` or `stale`; in a user's protocol `write` or `read`. */
  readonly mode: string;
  /** The session, or 0 outside any session. */
  readonly sessionId: number;
  readonly sequence: number;
  readonly invokedAt: Micros;
  readonly completedAt: Micros | null;
  /** The position of its invocation in the history. */
  readonly invoked: number;
  /** The position of its answer if `outcome` is `ok`, and otherwise null. */
  readonly returned: number | null;
  /** Its invocation, requests, answers and completion; ascending. */
  readonly events: readonly EventNumber[];
  /** The member last asked. */
  readonly member: string;
  /** The log index at which it took effect, or 0 if that is unknown or it had none. */
  readonly index: Index;
}

/** The subject of a violation. */
export interface About {
  /** Names: n1, n2. */
  readonly members: readonly string[];
  readonly terms: readonly Term[];
  readonly indexes: readonly Index[];
  /** Ids of client operations. */
  readonly operations: readonly number[];
  /**
   * In a protocol, the values in the rule's message that an operation wrote. Absent if there are
   * none.
   */
  readonly values?: readonly string[];
  /** For a storage violation: the member whose store broke the rule. */
  readonly store?: string;
}
