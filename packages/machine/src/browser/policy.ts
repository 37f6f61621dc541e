/**
 * Makes all decisions about calls: when one is sent, to which member and with whose token, and when
 * it ends. This file does no I/O and reads no clock; members.ts carries the decisions out.
 *
 * - Order: queued commands are sent one at a time, so that no retry overtakes a later command.
 * - One user: a call keeps its token until a member refuses it, and then takes another only if that
 *   is the same user's. An idempotency key belongs to one caller, so a command also runs only once.
 * - Progress: a command that the machine keeps refusing gives way to the commands behind it.
 *
 * All times are in ms.
 */
import { OPERATOR } from '../introduction.ts';
import type { Answer, Body, Outcome } from './attempts.ts';
import { OTHER_USER } from './cluster-guard.ts';
import { haveSameClaims, namesItsUser, Users } from './users.ts';

const FIRST_BACKOFF = 50;
const LAST_BACKOFF = 2000;
/** For how many ms a refused command may keep retrying while later commands wait behind it. */
const GRACE = 600;
/**
 * For how many ms an unanswered request is assumed to be able to take effect. This is twice the
 * time for which a member normally works on a request.
 */
const REQUEST_LIFETIME = 10_000;
/**
 * After one member has refused a query for this many ms, the client tries the next member. The
 * query may be waiting for a table index that another member's version of the code does not need.
 */
const REFUSALS_PER_MEMBER = 5000;
/** No member gives a user this name, so a call that expects it is refused. */
const NOBODY = '-';

/** Whether another member, or a later attempt, may do better. */
export function isTransient(status: number, { error }: Body): boolean {
  if (status === 408 || status === 503) return true;
  if (error === undefined) return status >= 500 || status === 429;
  return error.outcome === 'unknown' || error.code === 'OVERLOADED';
}

/**
 * Whether a working cluster refuses this one operation for now. Members also answer TRY_AGAIN when
 * they are overloaded, and only the details tell that case apart.
 */
function isRefusal({ body: { error } }: Answer): boolean {
  if (error?.outcome !== 'not applied') return false;
  if (error.code !== 'TRY_AGAIN') return error.code === 'TOO_MANY_EFFECTS';
  return !/^"the (leader|member) (is busy|was delayed)/.test(JSON.stringify(error.details));
}

/** Whether the handler has timed out without using the CPU: it blocks, or the host has paused. */
const wasDelayed = (error: Body['error']): boolean =>
  typeof error?.details === 'string' && error.details.startsWith('it was delayed');

/** Whether this answer is stored under the idempotency key, so that every attempt gets it. */
const isStored = ({ status, body }: Answer): boolean =>
  ![401, 403, 423, 429, 507].includes(status) &&
  !(status === 422 && body.error?.message.includes('in several attempts'));

interface ClientSettings {
  /** The number of members. */
  readonly members: number;
  readonly timeout: number;
  readonly ordered: boolean | undefined;
  random(): number;
}

/** The state that all calls of one client share. */
export class ClientPolicy {
  readonly settings: ClientSettings;
  /** The ordered commands that have not ended, oldest first. */
  readonly queue = new Set<CallPolicy>();
  /** Undefined means that commands are ordered until the client proves to have several users. */
  isOrdered: boolean | undefined;
  /** This counter selects the member. Requests stay with one member for as long as it answers. */
  member: number;
  userChanges = 0;
  /** When a queued command was last answered or refused. */
  answeredAt = -Infinity;
  /** The total ms for which refused commands have blocked the queue, excluding the current one. */
  stalled = 0;
  readonly users = new Users();

  constructor(settings: ClientSettings) {
    this.settings = settings;
    this.isOrdered = settings.ordered;
    this.member = Math.floor(settings.random() * settings.members);
  }

  /** Moves on from a member that has failed, unless another request has already done so. */
  leave(member: number): void {
    if (this.member === member) this.member += 1;
  }

  /**
   * Returns the ms to wait before a retry. That is 0 until the call has failed `members` times, so
   * that each member is tried once without delay.
   */
  backoff(failures: number, members = this.settings.members): number {
    if (failures < members) return 0;
    const longest = Math.min(FIRST_BACKOFF * 2 ** (failures - members), LAST_BACKOFF);
    return longest * (0.5 + this.settings.random() / 2);
  }
}

interface CallFacts {
  /** The name of the operation. */
  readonly name: string;
  readonly isCommand: boolean;
  readonly hasOwnToken: boolean;
  /**
   * Whether the application chose the idempotency key. If so, an earlier call with the same key may
   * have run the command already.
   */
  readonly hasOwnKey: boolean;
  readonly isFromTokenFunction: boolean;
  /**
   * Whether the client runs in a web page or its worker, which has one user at a time. A client on
   * a server may have many.
   */
  readonly isPage: boolean;
  readonly timeout: number | undefined;
  readonly calledAt: number;
}

/** What a call does next. A number means: wait that many ms, or until the queue changes. */
type Step = 'get token' | 'ask for user' | 'send' | 'end' | number;

export class CallPolicy {
  readonly isQueued: boolean;
  /** The token of the next attempt. It is empty for a visitor, and undefined until it is known. */
  token: string | undefined;
  /** The token that is to replace a refused one, while the members are asked for its user. */
  renewed: string | undefined;
  /** Which member got the latest attempt, counted in the same way as `ClientPolicy.member`. */
  member: number;
  outcome: Outcome = 'not applied';
  /** The answer with which the call ends. Without one, it ends with `lastError`. */
  answer: Answer | undefined;
  lastError: Body['error'];
  readonly #client: ClientPolicy;
  readonly #facts: CallFacts;
  readonly #userChanges: number;
  readonly #hasWaited: boolean;
  readonly #stalledBeforeCall: number;
  #mayOvertake = false;
  #needsToken = true;
  /** Whether a refusal of the token is a reason to look for a renewed one. */
  #mayHaveExpired: boolean;
  /** How often a member has answered without naming the user of the renewed token. */
  #unnamed = 0;
  readonly #firstMember: number;
  #user: string | undefined;
  /** The number of logins and logouts that may have given the token to another user. */
  #doubts = 0;
  /**
   * When the call times out. It is undefined until the first attempt is sent, and then stays fixed.
   */
  #deadline: number | undefined;
  #failures = 0;
  #sentAt = 0;
  #retryAt = 0;
  /** Until this time, an earlier attempt whose outcome is unknown may still take effect. */
  #inDoubtUntil = -Infinity;
  /** This is set while the attempts are refused. `roundTrip` is the time that the last one took. */
  #refused: { readonly since: number; readonly roundTrip: number } | undefined;
  /**
   * How many members this call has skipped, relative to the one that the client's other calls use.
   */
  #offset = 0;

  constructor(client: ClientPolicy, facts: CallFacts) {
    this.#client = client;
    this.#facts = facts;
    this.#userChanges = client.userChanges;
    this.member = client.member;
    this.#firstMember = client.member;
    // A command that renews the token must not wait for the one that needs the token.
    this.isQueued =
      facts.isCommand && !facts.isFromTokenFunction && (client.isOrdered ?? !facts.hasOwnToken);
    const [first] = client.queue;
    this.#hasWaited = this.isQueued && first !== undefined;
    this.#mayHaveExpired = this.#hasWaited;
    this.#stalledBeforeCall = client.stalled + (first ? first.#refusedFor(facts.calledAt) : 0);
    if (this.isQueued) client.queue.add(this);
  }

  /**
   * When the call times out. For a queued command without a timeout of its own, the client's
   * default timeout restarts whenever a command ahead of it is answered. Otherwise the commands at
   * the end of a long queue would time out although the cluster works.
   */
  get deadline(): number {
    const { calledAt, timeout } = this.#facts;
    const { answeredAt, settings } = this.#client;
    if (timeout !== undefined) return calledAt + timeout;
    const start = this.isQueued ? Math.max(calledAt, answeredAt) : calledAt;
    return this.#deadline ?? start + settings.timeout;
  }

  /** Whether this command may be queued behind another user's, as can happen on a server. */
  get mayWaitForOtherUser(): boolean {
    return this.#hasWaited && this.#client.isOrdered === undefined && !this.#facts.isPage;
  }

  /** Whether the command has a token, and has only waited for earlier commands so far. */
  get isStillQueued(): boolean {
    return this.#hasWaited && this.token !== undefined && this.#deadline === undefined;
  }

  /**
   * Whether the call may still ask for a token. It may not if the application has called
   * `userChanged()` since the call began, because the client's token is then another user's. A call
   * with its own token is not affected.
   */
  isSameUser(): boolean {
    return this.#facts.hasOwnToken || this.#userChanges === this.#client.userChanges;
  }

  /** Returns the user whom a member has first named for the token of this call, if any. */
  noteUser(): string | undefined {
    if (this.isSameUser()) this.#user ??= this.#client.users.of(this.token!);
    return this.#doubts > 0 ? NOBODY : this.#user;
  }

  /**
   * Is called just before a login or logout counts. Returns whether the call needs `onNextToken`,
   * since nothing tells a member whom to expect behind its token.
   */
  beforeUserChange(): boolean {
    const { token } = this;
    if (token === undefined || this.#facts.hasOwnToken) return false;
    this.noteUser();
    if (this.#user !== undefined || namesItsUser(token)) return false;
    this.#doubts += 1;
    return true;
  }

  /** Takes the token after a login or logout. If the call has the same, it would run as that user. */
  onNextToken(next: string): void {
    if (next === this.token) this.answer ??= OTHER_USER;
    else this.#doubts -= 1;
  }

  next(now: number): Step {
    const lastAttemptAt = this.#lastAttemptAt();
    // If the backoff would outlast GRACE, cut it short so that the command gets one last attempt.
    const retryAt = Math.min(this.#retryAt, lastAttemptAt);
    if (now >= this.deadline || lastAttemptAt === -Infinity) return 'end';
    if (now < retryAt) return retryAt - now;
    // A command gets its token before it waits in the queue, since the user may change meanwhile.
    if (this.#needsToken && this.isSameUser()) return 'get token';
    if (this.renewed !== undefined) return 'ask for user';
    if (this.answer !== undefined || this.token === undefined) return 'end';
    return this.isQueued && !this.#isFirst() && !this.#mayOvertake ? Infinity : 'send';
  }

  /** Takes the token that the application has now, if the call may use it. */
  onToken(current: string): void {
    const { token } = this;
    this.#needsToken = false;
    if (!this.isSameUser() || current === token) return;
    if (token === undefined) this.token = current;
    else if (token !== '' && current !== '') this.#renewWith(current);
    this.noteUser();
  }

  /** Handles the end of the request that has asked a member for the user of `renewed`. */
  onUserAnswer(answer: Answer | null, now: number): void {
    const renewed = this.renewed!;
    if (answer === null || isTransient(answer.status, answer.body)) {
      this.#failures += 1;
      this.#onOutage(now);
    } else if (this.#client.users.of(renewed) === undefined) {
      // During an upgrade, another member may have a version that names users.
      this.#unnamed += 1;
      this.#offset += 1;
    }
    this.#renewWith(renewed);
  }

  #renewWith(renewed: string): void {
    const { users, settings } = this.#client;
    const [user, next] = [this.noteUser(), users.of(renewed)];
    const mustAsk = user !== undefined && next === undefined && this.#unnamed < settings.members;
    this.renewed = mustAsk ? renewed : undefined;
    if (mustAsk) return;
    const isSame =
      user === undefined || next === undefined
        ? this.#trustsClaims() && haveSameClaims(this.token!, renewed)
        : user === next && this.#keepsKey(user);
    if (!isSame) return;
    this.token = renewed;
    this.answer = undefined;
  }

  /**
   * Whether the claims of a JWT may stand in for a member's word. On a server, a forged token must
   * not be replaced by the real one of another request, so that needs an outage.
   */
  #trustsClaims(): boolean {
    return this.#facts.isPage || this.#failures > 0 || this.#firstMember !== this.#client.member;
  }

  /** A leader of 0.10.0 does not find an operator's idempotency key under another token. */
  #keepsKey(user: string): boolean {
    const mayHaveRun = this.outcome === 'unknown' || this.#facts.hasOwnKey;
    return !mayHaveRun || !user.startsWith(OPERATOR);
  }

  onSend(now: number): void {
    this.#deadline = this.deadline;
    this.#sentAt = now;
    this.#retryAt = 0;
    this.member = this.#client.member + this.#offset;
  }

  /**
   * Handles the end of an attempt; `answer` is null if none arrived. Returns whether the attempt
   * has shown that the member works.
   */
  onAnswer(answer: Answer | null, wasSent: boolean, now: number): boolean {
    const error = answer?.body.error;
    const isFinal = answer !== null && !isTransient(answer.status, answer.body);
    const isRefused = answer !== null && isRefusal(answer);
    if (this.isQueued && (isFinal || isRefused)) this.#client.answeredAt = now;
    if (!isRefused) this.#endRefusals(now);
    if (isFinal) {
      this.#onFinalAnswer(answer);
      return answer.index >= 0 || error !== undefined;
    }

    this.#failures += 1;
    this.lastError = error ?? this.lastError;
    if (this.#facts.isCommand && wasSent && error?.outcome !== 'not applied') {
      this.outcome = 'unknown';
      this.#inDoubtUntil = now + REQUEST_LIFETIME;
    }
    this.#mayHaveExpired = true;
    if (isRefused) this.#onRefusal(now);
    else this.#onOutage(now);
    return isRefused || (answer?.index ?? -1) >= 0;
  }

  /**
   * Stops ordering this client's commands. It is called when the token function turns out to serve
   * several users at once, who should not wait for each other.
   */
  onOtherUser(): void {
    this.#client.isOrdered = false;
    this.#mayOvertake = true;
  }

  /**
   * Lets this command skip the queue. It is called when the token function seems to be waiting for
   * this command, while the commands ahead of it wait for the token function.
   */
  onDeadlock(): void {
    this.#mayOvertake = true;
  }

  end(now: number): void {
    this.#endRefusals(now);
    this.#client.queue.delete(this);
  }

  #onFinalAnswer(answer: Answer): void {
    const { status, index } = answer;
    this.answer = answer;
    this.#needsToken = this.#mayHaveExpired && (status === 401 || status === 403);
    this.#mayHaveExpired = false;
    if (index >= 0 && isStored(answer)) this.outcome = 'not applied';
  }

  #onRefusal(now: number): void {
    const since = this.#refused?.since ?? now;
    this.#refused = { since, roundTrip: now - this.#sentAt };
    this.#retryAt = now + this.#client.backoff(this.#failures, 1);
    // Only queries move on to another member. A command would reach the same leader, and be
    // refused.
    if (this.#facts.isCommand || now < since + REFUSALS_PER_MEMBER) return;
    this.#refused = undefined;
    this.#offset += 1;
  }

  #onOutage(now: number): void {
    this.#retryAt = now + this.#client.backoff(this.#failures);
    if (this.#offset > 0) this.#offset += 1;
    else this.#client.leave(this.member);
  }

  /**
   * A command that keeps being refused must give up after GRACE if others are queued behind it.
   * Returns the latest time for its last attempt: Infinity if there is no such limit, and -Infinity
   * if it must give up now.
   *
   * It keeps trying while an attempt with an unknown outcome may still take effect, since that
   * attempt could otherwise run after the later commands.
   */
  #lastAttemptAt(): number {
    if (!this.#refused || !this.#isFirst()) return Infinity;
    const { since, roundTrip } = this.#refused;
    for (const later of this.#client.queue) {
      if (later === this || later.#mayOvertake) continue;
      // The host may be at fault, and a call of the same handler would be delayed just as long.
      if (wasDelayed(this.lastError) && later.#facts.name === this.#facts.name) continue;
      if (this.#sentAt < this.#inDoubtUntil) return this.#inDoubtUntil;
      // Deduct from GRACE the time that `later` has already waited behind other refused commands,
      // and the round trip that the last attempt will need.
      const last = since + GRACE - (this.#client.stalled - later.#stalledBeforeCall) - roundTrip;
      return roundTrip < GRACE && this.#sentAt + roundTrip < last ? last : -Infinity;
    }
    return Infinity;
  }

  #isFirst(): boolean {
    const [first] = this.#client.queue;
    return first === this;
  }

  #refusedFor(now: number): number {
    return now - (this.#refused?.since ?? now);
  }

  #endRefusals(now: number): void {
    if (this.#isFirst()) this.#client.stalled += this.#refusedFor(now);
    this.#refused = undefined;
  }
}
