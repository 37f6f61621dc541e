/** Why an event in a Raft cluster is relevant to the violation. */
import type { Index, Term } from 'seedraft/core';
import type {
  Action,
  EventNumber,
  LogRun,
  RecordedEvent,
  RecordedMessage,
  RecordedOperation,
  Recording,
} from '../format/recording.ts';
import { combined, EventReasons } from './event-reasons.ts';
import { relevantOperations } from './named-operations.ts';
import type { Weighed } from './relevant-past.ts';
import { unansweredRequests } from './waiting.ts';

/** Rules about the order in which state machines apply entries. */
const OF_MACHINES: ReadonlySet<string> = new Set(['S5', 'S17', 'S18', 'S19', 'S20']);
/** Rules about voters and quorums: every configuration is relevant. */
const OF_CONFIGURATIONS: ReadonlySet<string> = new Set(['S14', 'S15', 'L4']);

const OF_SNAPSHOTS: ReadonlySet<string> = new Set(['S9', 'S15', 'S19']);
/** Rules about single votes. */
const OF_VOTES: ReadonlySet<string> = new Set(['S1', 'S10', 'S12']);

const SECOND_VOTE = 8;

type ActionOf<T extends Action['type']> = Extract<Action, { type: T }>;

export class RaftReasons extends EventReasons {
  readonly #isJudgedAtEnd: boolean;
  readonly #rule: string;
  readonly #members: ReadonlySet<string>;
  readonly #terms: ReadonlySet<Term>;
  readonly #indexes: readonly Index[];
  readonly #operations: ReadonlyMap<number, RecordedOperation>;
  /** By member and term: its vote. */
  readonly #votes = new Map<string, string>();
  /** By candidate and term: its voters. */
  readonly #voters = new Map<string, Set<string>>();
  /** By member: the event of its latest crash. */
  readonly #downs = new Map<string, EventNumber>();
  /** Candidate and term of the elections that were won. */
  readonly #elected: ReadonlySet<string>;
  readonly #leading = new Set<string>();
  readonly #committed = new Set<Index>();
  readonly #acknowledged = new Set<string>();
  /** Events with requests that were never answered. Empty unless liveness failed. */
  readonly #unanswered: ReadonlySet<EventNumber>;

  /** `past` has the events for which `of` will be called, in that order. */
  constructor(recording: Recording, past: readonly RecordedEvent[]) {
    super(recording);
    const { header } = recording;
    const { about } = header;
    this.#isJudgedAtEnd = header.isJudgedAtEnd;
    this.#rule = header.rule ?? '';
    this.#members = new Set(about.members);
    this.#indexes = [...about.indexes].sort((one, other) => one - other);
    for (const { number, did } of recording.events) {
      for (const { type, member } of did) {
        if (type === 'down' && member !== null) this.#downs.set(member, number);
      }
    }

    this.#operations = new Map(relevantOperations(recording).map((one) => [one.id, one]));
    const unanswered = header.verdict === 'liveness' ? unansweredRequests(recording) : [];
    this.#unanswered = new Set(unanswered.map(({ event }) => event));
    const actions = past.flatMap(({ did }) => did);
    // Leaders of the terms in which the relevant entries were appended are relevant too.
    const appended = actions
      .flatMap((action) => (action.type === 'persist' ? action.entries : []))
      .filter((run) => this.#indexes.some((index) => covers([run], index)));
    this.#terms = new Set([...about.terms, ...appended.map(({ term }) => term)]);
    this.#elected = new Set(
      actions.flatMap((action) =>
        action.type === 'role' && action.role === 'leader' ? `${action.member} ${action.term}` : [],
      ),
    );
  }

  of(event: RecordedEvent): Weighed | null {
    const message = this.taken.get(event.number);
    return combined([
      message === undefined ? null : this.#ofMessage(message, event),
      ...event.did.map((action) => {
        const reason = this.#ofAction(event.number, action);
        const isMinor = reason !== null && reason.weight < SECOND_VOTE;
        return isMinor && isImplied(action, event) ? null : reason;
      }),
    ]);
  }

  // --- messages

  #ofMessage(message: RecordedMessage, event: RecordedEvent): Weighed | null {
    const { from, to, type, facts } = message;
    switch (type) {
      case 'RequestVoteReply':
        return facts.granted === true ? this.#granted(from, to, facts.term ?? 0) : null;
      case 'AppendEntries': {
        const entries = this.#relevant(facts.entries ?? []);
        const isWritten = event.did.some(({ type: action }) => action === 'persist');
        if (entries === '' || !isWritten || !this.#members.has(to)) return null;
        return { why: `${from} sends ${entries} to ${to}`, weight: 4 };
      }
      case 'AppendEntriesReply':
        return facts.success === true ? this.#acknowledges(from, to, facts.matchIndex ?? 0) : null;
      case 'InstallSnapshot':
        if (!this.#members.has(to) || !this.#isOfSnapshots(facts.snapshotIndex ?? 0)) return null;
        return { why: `${from} sends ${to} its snapshot up to ${facts.snapshotIndex}`, weight: 3 };
      case 'ClientRequest': {
        const operation = this.#operations.get(facts.operation ?? 0);
        if (operation === undefined) return null;
        const why = `${to} receives ${this.named(operation)}`;
        if (!this.#unanswered.has(event.number)) return { why, weight: 4 };
        return { why: `${why} and never answers it`, weight: 8 };
      }
      default:
        return null;
    }
  }

  /** Does the snapshot cover a relevant entry, or is the rule about snapshots? */
  #isOfSnapshots(upTo: Index): boolean {
    return OF_SNAPSHOTS.has(this.#rule) || this.#indexes.some((index) => index <= upTo);
  }

  #granted(voter: string, candidate: string, term: Term): Weighed | null {
    const key = `${candidate} ${term}`;
    if (!this.#replacements(candidate, term) || this.#leading.has(key)) return null;
    const voters = this.#voters.get(key) ?? new Set([candidate]);
    this.#voters.set(key, voters);
    if (voters.has(voter)) return null;
    voters.add(voter);
    const why = `the vote of ${voter} reaches ${candidate}: ${voters.size} votes in term ${term}, its own included`;
    return { why, weight: 5 };
  }

  /** Is the candidacy relevant? Lost elections are not, unless the rule is about votes. */
  #replacements(candidate: string, term: Term): boolean {
    const isOfVotes = OF_VOTES.has(this.#rule);
    const counts = isOfVotes || this.#members.has(candidate);
    return this.#terms.has(term) && (counts || this.#elected.has(`${candidate} ${term}`));
  }

  /** Each follower's first acknowledgement of an entry, until the entry is committed. */
  #acknowledges(follower: string, leader: string, upTo: Index): Weighed | null {
    const open = this.#indexes.filter((index) => index <= upTo && !this.#committed.has(index));
    const fresh = open.filter((index) => !this.#acknowledged.has(`${follower} ${index}`));
    if (fresh.length === 0) return null;
    for (const index of fresh) this.#acknowledged.add(`${follower} ${index}`);
    return { why: `${follower} acknowledges entries up to ${upTo} to ${leader}`, weight: 4 };
  }

  // --- actions

  #ofAction(event: EventNumber, action: Action): Weighed | null {
    const member = action.member ?? '';
    switch (action.type) {
      case 'role':
        return this.#ofRole(member, action);
      case 'vote':
        return this.#ofVote(member, action);
      case 'term':
        if (!this.#terms.has(action.term) || !this.#members.has(member)) return null;
        return { why: `${member} moves to term ${action.term}`, weight: 2 };
      case 'persist':
        return this.#ofPersist(event, member, action);
      case 'commit':
        return this.#ofCommit(member, action.entries);
      case 'apply': {
        const entries = this.#relevant(action.entries);
        const isRelevant = OF_MACHINES.has(this.#rule) && this.#members.has(member);
        return entries === '' || !isRelevant
          ? null
          : { why: `${member} applies ${entries}`, weight: 5 };
      }
      case 'restore':
        if (!this.#members.has(member) || !this.#isOfSnapshots(action.index)) return null;
        return { why: `${member} installs the snapshot up to ${action.index}`, weight: 4 };
      case 'configuration': {
        const isRelevant =
          OF_CONFIGURATIONS.has(this.#rule) || this.#indexes.includes(action.index);
        return isRelevant ? { why: action.line, weight: 5 } : null;
      }
      default:
        return this.#ofOperation(event, member, action);
    }
  }

  #ofRole(member: string, { role, term, reason }: ActionOf<'role'>): Weighed | null {
    if (!this.#terms.has(term)) return null;
    if (role === 'leader') {
      this.#leading.add(`${member} ${term}`);
      return { why: `${member} becomes leader of term ${term}`, weight: 7 };
    }
    if (role === 'candidate') {
      if (!this.#replacements(member, term)) return null;
      return { why: `${member} campaigns in term ${term} (${reason})`, weight: 5 };
    }
    if (role !== 'follower' || !this.#members.has(member)) return null;
    return { why: `${member} is a follower in term ${term} (${reason})`, weight: 2 };
  }

  #ofVote(member: string, { term, votedFor }: ActionOf<'vote'>): Weighed | null {
    if (!this.#terms.has(term)) return null;
    const key = `${member} ${term}`;
    const before = this.#votes.get(key);
    this.#votes.set(key, votedFor);

    const whom = votedFor === member ? 'itself' : votedFor;
    if (before !== undefined && before !== votedFor) {
      const first = before === member ? 'itself' : before;
      const why = `${member} votes for ${whom} in term ${term}, a second time after its vote for ${first}`;
      return { why, weight: SECOND_VOTE };
    }
    const matters = OF_VOTES.has(this.#rule) || this.#members.has(member);
    return matters ? { why: `${member} votes for ${whom} in term ${term}`, weight: 5 } : null;
  }

  #ofPersist(event: EventNumber, member: string, action: ActionOf<'persist'>): Weighed | null {
    if (!this.#members.has(member)) return null;
    const entries = this.#relevant(action.entries);
    const lowest = Math.min(...this.#indexes);
    const parts: string[] = [];
    if (action.truncateFrom > 0 && action.truncateFrom <= Math.max(...this.#indexes, 0)) {
      parts.push(`drops its entries from ${action.truncateFrom} on`);
    }

    if (entries !== '') parts.push(`begins to write ${entries}`);
    else if (action.snapshotIndex >= lowest) {
      parts.push(`begins to write the snapshot up to ${action.snapshotIndex}`);
    }

    if (parts.length === 0 && OF_VOTES.has(this.#rule) && this.#terms.has(action.term)) {
      parts.push(
        `begins to write its vote for ${action.votedFor ?? 'nobody'} in term ${action.term}`,
      );
    }

    if (parts.length === 0) return null;
    return {
      why: `${member} ${parts.join(' and ')}${this.#durability(event, member, action)}`,
      weight: 5,
    };
  }

  /** Says so if a crash undid the write, or if it was still pending at the end. */
  #durability(event: EventNumber, member: string, { durableAt }: ActionOf<'persist'>): string {
    if (durableAt !== null) return '';
    if ((this.#downs.get(member) ?? -1) > event)
      return ', which a crash undid before it was durable';
    return this.#isJudgedAtEnd
      ? ', which never became durable'
      : ', not durable yet when the rule is broken';
  }

  #ofCommit(member: string, entries: readonly LogRun[]): Weighed | null {
    const relevant = this.#relevant(entries);
    if (relevant === '') return null;
    const covered = this.#indexes.filter((index) => covers(entries, index));
    const isFirst = covered.some((index) => !this.#committed.has(index));
    for (const index of covered) this.#committed.add(index);
    if (isFirst) return { why: `${member} is the first to commit ${relevant}`, weight: 6 };
    return this.#members.has(member)
      ? { why: `${member} learns that ${relevant} is committed`, weight: 3 }
      : null;
  }

  #ofOperation(event: EventNumber, member: string, action: Action): Weighed | null {
    const id = 'operation' in action ? action.operation : null;
    const operation = this.#operations.get(id ?? 0);
    if (operation === undefined) return null;
    if (action.type !== 'read') {
      const why = this.ofClient(event, action, operation);
      return why === null ? null : { why, weight: 6 };
    }
    const at = action.readIndex > 0 ? `at read index ${action.readIndex}` : 'from its own state';
    return { why: `${member} serves ${this.named(operation)} ${at}`, weight: 6 };
  }

  /** The relevant entries among these, as `7@3, 8@3`; empty if there are none. */
  #relevant(entries: readonly LogRun[]): string {
    const relevant: string[] = [];
    for (const index of this.#indexes) {
      const run = entries.find((one) => covers([one], index));
      if (run !== undefined) relevant.push(`${index}@${run.term}`);
    }
    return relevant.join(', ');
  }
}

/**
 * Whether another action of the event implies this one. A candidate always votes for itself, and a
 * vote in a new term moves the voter to it.
 */
function isImplied(action: Action, { did }: RecordedEvent): boolean {
  const campaigns = did.some((one) => one.type === 'role' && one.role === 'candidate');
  const votes = did.some(({ type }) => type === 'vote');
  if (action.type === 'term') return campaigns || votes;
  if (action.type === 'role' && action.role === 'follower') return votes;
  return action.type === 'vote' && campaigns && action.votedFor === action.member;
}

export function covers(runs: readonly LogRun[], index: Index): boolean {
  return runs.some(({ first, last }) => first <= index && index <= last);
}

export function seconds(micros: number): string {
  return (micros / 1e6).toFixed(3);
}
