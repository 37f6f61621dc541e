/** A member is an acceptor and a learner, and becomes a proposer when it hears of no leader. */
import type { MemberPorts, ProtocolInput, ProtocolMember, ProtocolRequest } from 'seedraft';
import { Acceptor } from './acceptor.ts';
import { BATCH, Learner } from './learner.ts';
import { type Command, LEASE_MS, type Message, type Proposal } from './messages.ts';
import { type Effects, Outbox } from './outbox.ts';
import { Proposer } from './proposer.ts';

export interface State {
  readonly role: 'follower' | 'candidate' | 'leader';
  readonly promised: number;
  readonly applied: number;
  readonly accepted: readonly Proposal[];
  readonly chosen: readonly Command[];
  readonly values: ReadonlyMap<string, string>;
}

/**
 * How many slots an acceptor may run ahead of its learner. This limits a Promise message to
 * `BATCH + AHEAD` commands.
 */
const AHEAD = 800;
/** Limits a command's text, so that the largest Promise message fits into 15 MiB. */
const MAX_CHARACTERS = 4096;
const USAGE = `use get { key }, put { key, value } or append { key, value }, with at most ${MAX_CHARACTERS} characters of text`;

export class Member implements ProtocolMember<Message, State> {
  readonly #ports: MemberPorts;
  readonly #out = new Outbox();
  readonly #acceptor: Acceptor;
  readonly #learner: Learner;
  #proposer: Proposer | null = null;
  #leader: string | undefined;
  #deadline = 0;

  constructor(ports: MemberPorts) {
    this.#ports = ports;
    this.#acceptor = new Acceptor(ports, this.#out);
    this.#learner = new Learner(ports, this.#out);
  }

  state(): State {
    const { promised, accepted } = this.#acceptor;
    const { applied, chosen, values } = this.#learner;
    const role = this.#proposer?.isLeader ? 'leader' : this.#proposer ? 'candidate' : 'follower';
    return { role, promised, applied, accepted, chosen, values };
  }

  step(input: ProtocolInput<Message>): Effects {
    const { at } = input;
    if (input.type === 'Start') {
      this.#acceptor.start(at);
      this.#awaitLeader(at);
    } else if (input.type === 'Tick') this.#onTick(at);
    else if (input.type === 'Request') this.#onRequest(input.request, at);
    else if (input.type === 'Receive') this.#onMessage(input.from, input.message, at);
    return this.#out.take(this.#proposer?.heartbeatAt ?? this.#deadline);
  }

  /** The wait is random, so that two candidates do not outbid each other for ever. */
  #awaitLeader(at: number): void {
    this.#deadline = at + LEASE_MS + this.#ports.draw.integer(20, LEASE_MS);
  }

  #onTick(at: number): void {
    if (this.#proposer?.isLeader) {
      this.#proposer.onTick(at);
      return;
    }
    // Each member has its own ballots: n1 has 11, 21, ..., and n2 has 12, 22, ...
    const { members, name } = this.#ports;
    const ballot = (Math.floor(this.#acceptor.promised / 10) + 1) * 10 + members.indexOf(name) + 1;
    this.#acceptor.promise(ballot);
    this.#proposer = new Proposer(ballot, this.#ports, this.#out, this.#learner);
    this.#leader = undefined;
    this.#awaitLeader(at);
  }

  #onRequest({ id: request, client, operation, f, input }: ProtocolRequest, at: number): void {
    const [{ replies }, { name }] = [this.#out, this.#ports];
    const { key, value = f === 'get' ? '' : null } = (input ?? {}) as Record<string, unknown>;
    const isText = typeof key === 'string' && typeof value === 'string';
    if (!['get', 'put', 'append'].includes(f) || !isText || (key + value).length > MAX_CHARACTERS) {
      replies.push({ request, output: { error: USAGE } });
    } else if (f === 'get' && this.#proposer?.mayRead(at)) {
      replies.push({ request, output: this.#learner.values.get(key) ?? null });
    } else if (f !== 'get' && this.#proposer?.mayPropose(at)) {
      this.#learner.waiting.set(operation, request);
      this.#proposer.propose({ client, operation, f, key, value }, at);
    } else if (this.#proposer?.mayRead(at)) replies.push({ request, refused: 'busy', ask: name });
    else if (this.#leader === undefined) replies.push({ request, refused: 'no leader is ready' });
    else replies.push({ request, refused: 'not the leader', ask: this.#leader });
  }

  #onMessage(from: string, message: Message, at: number): void {
    const [acceptor, learner] = [this.#acceptor, this.#learner];
    const before = acceptor.promised;
    // An answer counts only for the ballot that asked for it.
    const proposer =
      'ballot' in message && message.ballot === this.#proposer?.ballot ? this.#proposer : null;
    switch (message.type) {
      case 'Prepare':
        // A candidate that lags far behind would need a promise with most of the log.
        if (message.slot + BATCH < learner.applied) learner.tell(from, message.slot);
        else acceptor.onPrepare(from, message, at);
        break;
      case 'Promise':
        proposer?.onPromise(from, message, at);
        break;
      case 'Accept':
        if (message.slot < learner.applied + AHEAD) acceptor.onAccept(from, message);
        break;
      case 'Accepted':
        proposer?.onAccepted(from, message);
        break;
      case 'Heartbeat':
        if (!acceptor.onHeartbeat(from, message, at)) break;
        this.#out.send(from, { ...message, type: 'Grant', applied: learner.applied });
        if (learner.applied < message.applied) learner.ask(from, at);
        if (proposer) break;
        this.#leader = from;
        this.#awaitLeader(at);
        break;
      case 'Grant':
        proposer?.onGrant(from, message, at);
        break;
      case 'Ask':
        learner.tell(from, message.slot);
        break;
      case 'Chosen':
        for (const [n, command] of message.commands.entries())
          learner.learn(message.slot + n, command);
        if (message.commands.length === BATCH) learner.ask(from, at);
        break;
      case 'Reject':
        acceptor.promise(Math.max(message.ballot, before));
    }
    if (acceptor.promised > before) this.#stepDown(at);
  }

  /** Waiting writes may still be chosen, so they must not be refused. Their clients retry. */
  #stepDown(at: number): void {
    if (this.#proposer?.isLeader) this.#ports.reached('leader outbid');
    this.#proposer = null;
    this.#learner.waiting.clear();
    this.#awaitLeader(at);
  }
}
