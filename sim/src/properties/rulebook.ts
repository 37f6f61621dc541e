/**
 * The rulebook: the Observer that updates the ledger, and passes each event to the rules that have
 * a hook for it, through arrays built once. A step allocates nothing here: the `CoreStep` object is
 * reused, and a heartbeat costs a few comparisons and calls.
 *
 * Rules see the ledger as it was before the event, unless `Hooks` says otherwise. So a rule
 * compares "before" (shadow) with "after" (raft), and the first rule that finds a violation throws
 * before the ledger changes.
 */
import type {
  Effects,
  Entry,
  Index,
  Message,
  PeerMessage,
  Persist,
  Role,
  SnapshotMetadata,
  Term,
} from '../../../packages/core/src/index.ts';
import type {
  ClientRequest,
  ReadMode,
  RecoveredMember,
} from '../../../packages/replica/src/index.ts';
import type {
  ClientOperation,
  Digest,
  DiskFault,
  MemberView,
  Observer,
  WorldView,
} from '../plan/observer.ts';
import { RULES } from './index.ts';
import { Ledger } from './ledger.ts';
import type { CoreStep, Hooks, Rule } from './rule.ts';
import type { MemberShadow } from './shadow.ts';
import { Sometimes } from './sometimes.ts';
import { maskOf, traitsOf } from './step-traits.ts';

type MutableStep = { -readonly [K in keyof CoreStep]: CoreStep[K] };
type HookName = Exclude<keyof Hooks, 'sends' | 'receives' | 'steps'>;
/**
 * One hook of all rules that have it, already bound: looking up a method on one of twenty classes
 * costs more than most calls.
 */
type Calls<K extends HookName> = readonly Required<Hooks>[K][];

export interface RulebookOptions {
  /** Ids of the rules to check, for campaigns without the white-box rules. Default: all. */
  readonly only?: readonly string[];
}

/** All message types, the most frequent first. */
export const MESSAGE_TYPES: readonly PeerMessage['type'][] = [
  'AppendEntries',
  'AppendEntriesReply',
  'ReadIndex',
  'ReadIndexReply',
  'RequestVote',
  'RequestVoteReply',
  'PreVote',
  'PreVoteReply',
  'InstallSnapshot',
  'InstallSnapshotReply',
  'ForwardProposal',
  'ForwardProposalReply',
  'TimeoutNow',
  'TimeoutNowReply',
  'Receipt',
];

export class Rulebook implements Observer {
  readonly ledger: Ledger;
  readonly #rules: readonly (Rule & Hooks)[];
  readonly #sometimes: Sometimes;
  readonly #on: ByHook;
  readonly #sends: readonly Calls<'onSend'>[];
  readonly #receives: readonly Calls<'onReceive'>[];
  /** The traits that each of `#on.onStep` asks for. */
  readonly #stepMasks: readonly number[];
  readonly #notifyDurable = (persist: Persist): void => {
    for (const onDurable of this.#on.onDurable) onDurable(this.#durableShadow!, persist);
  };
  #durableShadow: MemberShadow | null = null;
  #step: MutableStep | null = null;

  constructor(world: WorldView, options: RulebookOptions = {}) {
    this.ledger = new Ledger(world);
    const { only } = options;
    this.#rules = RULES.filter(
      ({ definition }) => only === undefined || only.includes(definition.id),
    ).map((RuleClass) => new RuleClass(this.ledger));
    this.#sometimes = new Sometimes(this.ledger);

    const all: readonly Hooks[] = [...this.#rules, this.#sometimes];
    this.#on = byHook(all);
    this.#stepMasks = all.filter((rule) => rule.onStep).map(({ steps }) => maskOf(steps));
    this.#sends = byType(all, 'sends').map((rules) => calls(rules, 'onSend'));
    this.#receives = byType(all, 'receives').map((rules) => calls(rules, 'onReceive'));
  }

  /** Number of relevant cases by rule id. */
  checks(): Record<string, number> {
    return Object.fromEntries(this.#rules.map((rule) => [rule.definition.id, rule.checks]));
  }

  /** How often each `sometimes` point was reached. */
  sometimes(): Record<string, number> {
    return this.#sometimes.counts();
  }

  onBoot(member: MemberView, recovered: RecoveredMember): void {
    const shadow = this.ledger.shadow(member);
    this.ledger.boot(shadow, recovered);
    shadow.snapshotId = recovered.core.snapshot?.id ?? '';
    for (const onBoot of this.#on.onBoot) onBoot(shadow, recovered);
  }

  onCrash(member: MemberView): void {
    const shadow = this.ledger.shadow(member);
    for (const onCrash of this.#on.onCrash) onCrash(shadow);
    this.ledger.crash(shadow);
  }

  onWipe(member: MemberView): void {
    const shadow = this.ledger.shadow(member);
    for (const onWipe of this.#on.onWipe) onWipe(shadow);
    this.ledger.wipe(shadow);
  }

  onDiskFault(member: MemberView, fault: DiskFault): void {
    if (fault.kind !== 'old-copy') return;
    const shadow = this.ledger.shadow(member);
    shadow.forgotten = fault.until;
    shadow.forgottenTerm = fault.term;
  }

  onStep(member: MemberView, message: Message, effects: Effects): void {
    const shadow = this.ledger.shadow(member);
    const step = this.#enter(member, shadow, message, effects);
    if (shadow.hasAmnesia) {
      for (const sent of effects.messages) {
        for (const onForged of this.#on.onForged) onForged(step, sent);
      }
      return;
    }

    const { type } = message;
    if (type === 'Persisted') this.ledger.tell(shadow, message.seq);
    else if (type === 'Compact') this.#seal(shadow, message.snapshot);
    else if (type === 'Receive') this.ledger.received.receive(shadow.id, message.rpc);
    if (effects.persist !== null) this.#persist(step, effects.persist);
    if (step.role !== shadow.role || step.term !== shadow.term || step.vote !== shadow.vote) {
      for (const onTransition of this.#on.onTransition) onTransition(step);
      if (step.role !== 'follower') this.ledger.received.begin(shadow.id);
      if (step.role === 'leader' && (shadow.role !== 'leader' || step.term !== shadow.term)) {
        this.ledger.lead(shadow.id, step.term);
      }
    }

    if (step.commit !== shadow.commit) this.#commit(step);
    if (type === 'Receive') this.#dispatchReceive(step, message.rpc);
    const { messages } = effects;
    for (let i = 0; i < messages.length; i += 1) this.#dispatchSend(step, messages[i]!);

    const hooks = this.#on.onStep;
    const masks = this.#stepMasks;
    const traits = traitsOf(step);
    for (let i = 0; i < masks.length; i += 1) if ((masks[i]! & traits) !== 0) hooks[i]!(step);
    shadow.electionDeadline = step.raft.electionDeadline;
    shadow.role = step.role;
    shadow.term = step.term;
    shadow.vote = step.vote;
    shadow.commit = step.commit;
  }

  onDurable(member: MemberView, seq: number): void {
    const shadow = this.ledger.shadow(member);
    if (shadow.hasAmnesia) return;
    this.#durableShadow = shadow;
    this.ledger.durable(shadow, seq, this.#notifyDurable);
  }

  onRequests(member: MemberView, requests: readonly ClientRequest[]): void {
    const shadow = this.ledger.shadow(member);
    for (const onRequests of this.#on.onRequests) onRequests(shadow, requests);
  }

  onApply(member: MemberView, entry: Entry, result: unknown, digest: Digest): void {
    const shadow = this.ledger.shadow(member);
    if (shadow.hasAmnesia) return;
    const hooks = this.#on.onApply;
    for (let i = 0; i < hooks.length; i += 1) hooks[i]!(shadow, entry, result, digest);
    shadow.applied = entry.index;
    this.ledger.digest(shadow, entry.index, digest);
  }

  onRestore(member: MemberView, snapshot: SnapshotMetadata, digest: Digest): void {
    const shadow = this.ledger.shadow(member);
    if (shadow.hasAmnesia) return;
    for (const onRestore of this.#on.onRestore) onRestore(shadow, snapshot, digest);
    shadow.applied = snapshot.lastIncludedIndex;
  }

  onReset(member: MemberView): void {
    const shadow = this.ledger.shadow(member);
    if (shadow.hasAmnesia) return;
    for (const onReset of this.#on.onReset) onReset(shadow);
  }

  onQuery(member: MemberView, requestId: number): void {
    const shadow = this.ledger.shadow(member);
    if (shadow.hasAmnesia) return;
    for (const onQuery of this.#on.onQuery) onQuery(shadow, requestId);
  }

  onRead(
    member: MemberView,
    operation: ClientOperation | null,
    mode: ReadMode,
    readIndex: Index,
    appliedIndex: Index,
    requestId?: number,
  ): void {
    const shadow = this.ledger.shadow(member);
    for (const onRead of this.#on.onRead)
      onRead(shadow, operation, mode, readIndex, appliedIndex, requestId);
  }

  onSession(
    member: MemberView,
    sessionId: number,
    sequence: number,
    kind: 'executed' | 'duplicate' | 'expired',
    index: Index,
  ): void {
    const shadow = this.ledger.shadow(member);
    if (shadow.hasAmnesia) return;
    for (const onSession of this.#on.onSession) onSession(shadow, sessionId, sequence, kind, index);
  }

  onInvoke(operation: ClientOperation): void {
    for (const onInvoke of this.#on.onInvoke) onInvoke(operation);
  }

  onComplete(operation: ClientOperation): void {
    for (const onComplete of this.#on.onComplete) onComplete(operation);
    this.ledger.acknowledge(operation);
  }

  onEnd(): void {
    for (const onEnd of this.#on.onEnd) onEnd();
  }

  #enter(
    member: MemberView,
    shadow: MemberShadow,
    message: Message,
    effects: Effects,
  ): MutableStep {
    const raft = member.raft!;
    const step = this.#step;
    if (step === null) {
      const role: Role = raft.role;
      const term: Term = raft.currentTerm;
      const { votedFor: vote, commitIndex: commit } = raft;
      this.#step = { member, shadow, raft, message, effects, role, term, vote, commit };
      return this.#step;
    }

    step.member = member;
    step.shadow = shadow;
    step.raft = raft;
    step.message = message;
    step.effects = effects;
    step.role = raft.role;
    step.term = raft.currentTerm;
    step.vote = raft.votedFor;
    step.commit = raft.commitIndex;
    return step;
  }

  /**
   * Detects a new snapshot of the member's own from the Compact that the replica sends to the core.
   * A later Compact may repeat it, or name a received snapshot.
   */
  #seal(shadow: MemberShadow, snapshot: SnapshotMetadata): void {
    if (snapshot.id === shadow.snapshotId) return;
    shadow.snapshotId = snapshot.id;
    for (const onSealed of this.#on.onSealed) onSealed(shadow, snapshot);
  }

  #persist(step: CoreStep, persist: Persist): void {
    if (persist.snapshot !== null) step.shadow.snapshotId = persist.snapshot.id;
    const hooks = this.#on.onPersist;
    for (let i = 0; i < hooks.length; i += 1) hooks[i]!(step, persist);
    this.ledger.claim(step.shadow, persist);
  }

  #commit(step: CoreStep): void {
    const { ledger } = this;
    const { shadow, commit, term } = step;
    // A leader that commits its own removal steps down in the same step.
    const leading = step.role === 'leader' || (shadow.role === 'leader' && shadow.term === term);
    const first = leading && commit > ledger.committed;
    if (first) ledger.weigh(step);
    const hooks = this.#on.onCommit;
    for (let i = 0; i < hooks.length; i += 1) hooks[i]!(step);
    if (first) ledger.extend(shadow, commit, term);
  }

  #dispatchSend(step: CoreStep, message: PeerMessage): void {
    const hooks = this.#sends[numberOf(message.type)]!;
    for (let i = 0; i < hooks.length; i += 1) hooks[i]!(step, message);
  }

  #dispatchReceive(step: CoreStep, message: PeerMessage): void {
    const hooks = this.#receives[numberOf(message.type)]!;
    for (let i = 0; i < hooks.length; i += 1) hooks[i]!(step, message);
  }
}

/** Returns the position in MESSAGE_TYPES, without a search for the two heartbeat types. */
function numberOf(type: PeerMessage['type']): number {
  if (type === 'AppendEntries') return 0;
  return type === 'AppendEntriesReply' ? 1 : MESSAGE_TYPES.indexOf(type);
}

/** Returns, for each message type, the rules that want to see messages of that type. */
function byType(all: readonly Hooks[], list: 'sends' | 'receives'): Hooks[][] {
  const rules = MESSAGE_TYPES.map((): Hooks[] => []);
  for (const rule of all) for (const type of rule[list] ?? []) rules[numberOf(type)]!.push(rule);
  return rules;
}

/** All hooks but those that depend on the type of a message. */
const HOOKS = [
  'onBoot',
  'onCrash',
  'onWipe',
  'onPersist',
  'onTransition',
  'onCommit',
  'onForged',
  'onStep',
  'onDurable',
  'onSealed',
  'onRequests',
  'onApply',
  'onRestore',
  'onReset',
  'onQuery',
  'onRead',
  'onSession',
  'onInvoke',
  'onComplete',
  'onEnd',
] as const;
type ByHook = { readonly [K in (typeof HOOKS)[number]]: Calls<K> };

function byHook(all: readonly Hooks[]): ByHook {
  return Object.fromEntries(HOOKS.map((hook) => [hook, calls(all, hook)])) as unknown as ByHook;
}

function calls<K extends HookName>(all: readonly Hooks[], hook: K): Calls<K> {
  const bound: Required<Hooks>[K][] = [];
  for (const rule of all) {
    const method = rule[hook] as ((...args: unknown[]) => void) | undefined;
    if (method !== undefined) bound.push(method.bind(rule) as Required<Hooks>[K]);
  }
  return bound;
}
