/** Why an event in a Raft cluster is relevant to the violation. */
import type { Index, Term } from '../../../../packages/core/src/index.ts';
import { covers } from '../format/log-runs.ts';
import type {
  Action,
  EventNumber,
  LogRun,
  RecordedEvent,
  RecordedMessage,
  RecordedOperation,
  Recording,
} from '../format/recording.ts';
import { relevantOperations } from '../subject/operations.ts';
import { EventReasons } from './event-reasons.ts';
import { combined, decisive, major, normal, type Reason } from './reason.ts';

type ActionOf<T extends Action['type']> = Extract<Action, { type: T }>;

export class RaftReasons extends EventReasons {
  readonly #recording: Recording;
  /** True for a safety rule about no entry. Then every candidacy and vote in its terms counts. */
  readonly #isAboutElection: boolean;
  readonly #members: ReadonlySet<string>;
  readonly #terms: ReadonlySet<Term>;
  readonly #indexes: readonly Index[];
  readonly #operations: ReadonlyMap<number, RecordedOperation>;
  /** By member and term: its vote. */
  readonly #votes = new Map<string, string>();
  /** By candidate and term: its voters. */
  readonly #voters = new Map<string, Set<string>>();
  /** Candidate and term of the elections that were won. */
  readonly #elected: ReadonlySet<string>;
  readonly #leading = new Set<string>();
  readonly #committed = new Set<Index>();
  readonly #acknowledged = new Set<string>();

  /** `past` has the events for which `of` will be called, in that order. */
  constructor(recording: Recording, past: readonly RecordedEvent[]) {
    super(recording);
    const { header } = recording;
    const { about } = header;
    this.#recording = recording;
    this.#isAboutElection = header.verdict === 'violation' && about.indexes.length === 0;
    this.#members = new Set(about.members);
    this.#indexes = [...about.indexes].sort((one, other) => one - other);
    this.#operations = new Map(relevantOperations(recording).map((one) => [one.id, one]));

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

  of(event: RecordedEvent): Reason | null {
    const message = this.received.get(event.number);
    return combined([
      message === undefined ? null : this.#ofMessage(message, event),
      ...event.did.map((action) => this.#ofAction(event.number, action)),
    ]);
  }

  // --- messages

  #ofMessage(message: RecordedMessage, event: RecordedEvent): Reason | null {
    const { from, to, type, facts } = message;
    switch (type) {
      case 'RequestVoteReply':
        return facts.granted === true ? this.#granted(from, to, facts.term ?? 0) : null;
      case 'AppendEntries': {
        const entries = this.#relevant(facts.entries ?? []);
        const isWritten = event.did.some(({ type: action }) => action === 'persist');
        if (entries === '' || !isWritten || !this.#members.has(to)) return null;
        return normal(`${from} sends ${entries} to ${to}`);
      }
      case 'AppendEntriesReply':
        return facts.success === true ? this.#acknowledges(from, to, facts.matchIndex ?? 0) : null;
      case 'ClientRequest': {
        const operation = this.#operations.get(facts.operation ?? 0);
        return operation === undefined ? null : normal(`${to} receives ${this.named(operation)}`);
      }
      default:
        return null;
    }
  }

  #granted(voter: string, candidate: string, term: Term): Reason | null {
    const key = `${candidate} ${term}`;
    if (!this.#isRelevantCandidacy(candidate, term) || this.#leading.has(key)) return null;
    const voters = this.#voters.get(key) ?? new Set([candidate]);
    this.#voters.set(key, voters);
    if (voters.has(voter)) return null;
    voters.add(voter);
    const why = `the vote of ${voter} reaches ${candidate}: ${voters.size} votes in term ${term}, its own included`;
    return major(why);
  }

  /** A candidacy that was lost counts only if the subject has the election or the candidate. */
  #isRelevantCandidacy(candidate: string, term: Term): boolean {
    const counts = this.#isAboutElection || this.#members.has(candidate);
    return this.#terms.has(term) && (counts || this.#elected.has(`${candidate} ${term}`));
  }

  /** Each follower's first acknowledgement of an entry, until the entry is committed. */
  #acknowledges(follower: string, leader: string, upTo: Index): Reason | null {
    const open = this.#indexes.filter((index) => index <= upTo && !this.#committed.has(index));
    const fresh = open.filter((index) => !this.#acknowledged.has(`${follower} ${index}`));
    if (fresh.length === 0) return null;
    for (const index of fresh) this.#acknowledged.add(`${follower} ${index}`);
    return normal(`${follower} acknowledges entries up to ${upTo} to ${leader}`);
  }

  // --- actions

  #ofAction(event: EventNumber, action: Action): Reason | null {
    const member = action.member ?? '';
    switch (action.type) {
      case 'role':
        return this.#ofRole(member, action);
      case 'vote':
        return this.#ofVote(member, action);
      case 'persist':
        return this.#ofPersist(event, member, action);
      case 'commit':
        return this.#ofCommit(member, action.entries);
      case 'apply': {
        const entries = this.#relevant(action.entries);
        if (entries === '' || !this.#members.has(member)) return null;
        return normal(`${member} applies ${entries}`);
      }
      case 'restore':
        if (!this.#members.has(member)) return null;
        return normal(`${member} installs the snapshot up to ${action.index}`);
      case 'configuration':
        return normal(action.line);
      default:
        return this.#ofOperation(event, member, action);
    }
  }

  #ofRole(member: string, { role, term, reason }: ActionOf<'role'>): Reason | null {
    if (!this.#terms.has(term)) return null;
    if (role === 'leader') {
      this.#leading.add(`${member} ${term}`);
      return major(`${member} becomes leader of term ${term}`);
    }
    if (role !== 'candidate' || !this.#isRelevantCandidacy(member, term)) return null;
    return major(`${member} campaigns in term ${term} (${reason})`);
  }

  #ofVote(member: string, { term, votedFor }: ActionOf<'vote'>): Reason | null {
    if (!this.#terms.has(term)) return null;
    const key = `${member} ${term}`;
    const before = this.#votes.get(key);
    this.#votes.set(key, votedFor);

    const whom = votedFor === member ? 'itself' : votedFor;
    if (before !== undefined && before !== votedFor) {
      const first = before === member ? 'itself' : before;
      const why = `${member} votes for ${whom} in term ${term}, although it has already voted for ${first}`;
      return decisive(why);
    }
    // A candidacy implies the candidate's own vote.
    const matters = votedFor !== member && (this.#isAboutElection || this.#members.has(member));
    return matters ? major(`${member} votes for ${whom} in term ${term}`) : null;
  }

  #ofPersist(event: EventNumber, member: string, action: ActionOf<'persist'>): Reason | null {
    if (!this.#members.has(member)) return null;
    const entries = this.#relevant(action.entries);
    const parts: string[] = [];
    if (action.truncateFrom > 0 && action.truncateFrom <= Math.max(...this.#indexes, 0)) {
      parts.push(`drops its entries from ${action.truncateFrom} on`);
    }
    if (entries !== '') parts.push(`begins to write ${entries}`);
    if (parts.length === 0) return null;
    return major(`${member} ${parts.join(' and ')}${this.#durability(event, member, action)}`);
  }

  /** Says so if a crash undid the write, or if it was still pending at the end. */
  #durability(event: EventNumber, member: string, { durableAt }: ActionOf<'persist'>): string {
    if (durableAt !== null) return '';
    const { events, header } = this.#recording;
    const goesDown = (action: Action): boolean =>
      action.type === 'down' && action.member === member;
    if (events.some(({ number, did }) => number > event && did.some(goesDown))) {
      return ', which a crash undid before it was durable';
    }
    return header.isJudgedAtEnd
      ? ', which never became durable'
      : ', not durable yet when the rule is broken';
  }

  #ofCommit(member: string, entries: readonly LogRun[]): Reason | null {
    const relevant = this.#relevant(entries);
    if (relevant === '') return null;
    const covered = this.#indexes.filter((index) => covers(entries, index));
    const isFirst = covered.some((index) => !this.#committed.has(index));
    for (const index of covered) this.#committed.add(index);
    if (isFirst) return major(`${member} is the first to commit ${relevant}`);
    return this.#members.has(member)
      ? normal(`${member} learns that ${relevant} is committed`)
      : null;
  }

  #ofOperation(event: EventNumber, member: string, action: Action): Reason | null {
    const id = 'operation' in action ? action.operation : null;
    const operation = this.#operations.get(id ?? 0);
    if (operation === undefined) return null;
    if (action.type !== 'read') {
      const why = this.ofClient(event, action, operation);
      return why === null ? null : major(why);
    }
    const at = action.readIndex > 0 ? `at read index ${action.readIndex}` : 'from its own state';
    return major(`${member} serves ${this.named(operation)} ${at}`);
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
