/** A member is an acceptor and a learner, and becomes a proposer when it hears of no leader. */
import type {
  MemberPorts,
  ProtocolEffects,
  ProtocolInput,
  ProtocolMember,
  ProtocolRequest,
} from 'seedraft';
import { Acceptor } from './acceptor.ts';
import { BATCH, Learner } from './learner.ts';
import { HEARTBEAT_MS, LEASE_MS, type Message } from './messages.ts';
import { type Envelope, Outbox } from './outbox.ts';
import { Proposer } from './proposer.ts';

export interface State {
  readonly role: 'follower' | 'candidate' | 'leader';
  readonly promised: number;
  readonly applied: number;
  readonly values: ReadonlyMap<string, string>;
}

/** With this limit, a promise that lists several batches still fits into one message. */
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
    const { applied, values } = this.#learner;
    const role = this.#proposer?.isLeader ? 'leader' : this.#proposer ? 'candidate' : 'follower';
    return { role, promised: this.#acceptor.promised, applied, values };
  }

  step(input: ProtocolInput<Message>): ProtocolEffects<Message> {
    const { at } = input;
    const { sent } = this.#out;
    if (input.type === 'Start') {
      this.#acceptor.start(at);
      this.#awaitLeader(at);
    } else if (input.type === 'Tick') this.#onTick(at);
    else if (input.type === 'Request') this.#onRequest(input.request, at);
    else if (input.type === 'Receive') this.#onMessage(input.from, input.message, at);
    else sent.push(...(input.tag as Envelope[]));

    // The network carries no messages from a member to itself.
    for (let next = 0; next < sent.length; ) {
      if (sent[next]!.to !== this.#ports.name) next += 1;
      else this.#onMessage(this.#ports.name, sent.splice(next, 1)[0]!.message, at);
    }
    return { ...this.#out.take(), deadline: this.#deadline };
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
    const { replies } = this.#out;
    const { key, value = f === 'get' ? '' : null } = (input ?? {}) as Record<string, unknown>;
    const isText = typeof key === 'string' && typeof value === 'string';
    if (!['get', 'put', 'append'].includes(f) || !isText || (key + value).length > MAX_CHARACTERS) {
      replies.push({ request, output: { error: USAGE } });
    } else if (f === 'get' && this.#proposer?.mayRead(at)) {
      replies.push({ request, output: this.#learner.values.get(key) ?? null });
    } else if (f !== 'get' && this.#proposer?.mayPropose) {
      this.#learner.waiting.set(operation, request);
      this.#proposer.propose({ client, operation, f, key, value }, at);
    } else if (this.#leader === undefined) replies.push({ request, refused: 'no leader is ready' });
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
        if (message.slot + BATCH < learner.applied) learner.catchUp(from, message.slot);
        else acceptor.onPrepare(from, message, at);
        break;
      case 'Promise':
        proposer?.onPromise(from, message, at);
        break;
      case 'Accept':
        acceptor.onAccept(from, message);
        break;
      case 'Accepted':
        proposer?.onAccepted(from, message);
        break;
      case 'Heartbeat':
        if (!acceptor.onHeartbeat(from, message, at)) break;
        this.#out.send(from, { ...message, type: 'Grant', applied: learner.applied });
        this.#heardFrom(from, at);
        break;
      case 'Grant':
        proposer?.onGrant(from, message);
        learner.catchUp(from, message.applied);
        break;
      case 'Chosen':
        for (const [n, command] of message.commands.entries())
          learner.learn(message.slot + n, command);
        break;
      case 'Reject':
        acceptor.promise(Math.max(message.ballot, before));
    }
    if (acceptor.promised > before) this.#stepDown(at);
  }

  #heardFrom(leader: string, at: number): void {
    if (leader === this.#ports.name) this.#deadline = at + HEARTBEAT_MS;
    else {
      this.#leader = leader;
      this.#awaitLeader(at);
    }
  }

  /** Waiting writes may still be chosen, so they must not be refused. Their clients retry. */
  #stepDown(at: number): void {
    if (this.#proposer?.isLeader) this.#ports.reached('leader outbid');
    this.#proposer = null;
    this.#learner.waiting.clear();
    this.#awaitLeader(at);
  }
}
