/**
 * Says in the log where time went: to a stall of this member, to its disk, or to a follower. A
 * leader cannot tell a slow link from a stalled follower, so it gives measurements and no verdict.
 */
import {
  type Configuration,
  type Effects,
  type Event,
  type MemberId,
  type Message,
  memberOf,
} from '../../../core/src/index.ts';
import type { Clock } from '../runtime/clock.ts';
import type { EventLog } from '../runtime/events.ts';
import type { RunningClock, Stall } from '../runtime/running-clock.ts';
import { type Delay, DelayLog, seconds } from './delay-log.ts';
import { type AnswerTimes, FollowerTimes } from './follower-times.ts';

/** `cpu` is a wait for a CPU, `code` is code that kept the thread, and `paused` is the rest. */
type StallCause = 'cpu' | 'code' | 'paused';

/** A delay is logged from half an election timeout on, within these bounds in ms. */
const [MIN_LIMIT_MS, MAX_LIMIT_MS] = [250, 500];
/** A shorter delay is never a warning, however short the election timeout is. */
const MIN_WARNING_MS = 1000;

export interface DelaysContext {
  readonly clock: Clock;
  readonly runningClock: RunningClock;
  readonly log: EventLog;
  readonly electionTimeoutMin: number;
  readonly electionTimeoutMax: number;
  configuration(): Configuration;
}

export class Delays {
  /** The total length of the logged stalls. */
  readonly stalledMilliseconds: Record<StallCause, number> = { cpu: 0, code: 0, paused: 0 };
  readonly #context: DelaysContext;
  readonly #limit: number;
  readonly #lines: DelayLog;
  readonly #followers: FollowerTimes;
  #isLeader = false;

  constructor(context: DelaysContext) {
    this.#context = context;
    const half = Math.max(context.electionTimeoutMin / 2, MIN_LIMIT_MS);
    this.#limit = Math.min(half, MAX_LIMIT_MS);
    this.#lines = new DelayLog(context.clock, (delay) => this.#log(delay));
    // Members that are far apart have a longer election timeout, and their round trips are normal.
    this.#followers = new FollowerTimes(half, (id, times) => this.#onSlowAnswer(id, times));
  }

  start(): void {
    this.#context.runningClock.start((stall) => this.#onStall(stall));
  }

  stop(): void {
    this.#context.runningClock.stop();
    this.#lines.stop();
  }

  /** `milliseconds` includes neither stalls nor waits for a CPU. */
  onWrite(milliseconds: number): void {
    if (milliseconds <= this.#limit) return;
    const sentence = `its disk took ${seconds(milliseconds)} for a write`;
    this.#lines.add({ kind: 'write', milliseconds, sentence });
  }

  onConnected(id: MemberId): void {
    this.#followers.reconnected(id);
  }

  /** `now` is the time of the running clock. Call this before the step's events are logged. */
  onStep(message: Message, { messages, events }: Effects, now: number): void {
    const wasLeader = this.#isLeader;
    for (let i = 0; i < events.length; i += 1) {
      const event = events[i]!;
      if (event.type === 'BecameRole') this.#isLeader = event.role === 'leader';
    }
    if (this.#isLeader) {
      if (message.type === 'Receive') this.#followers.received(message.rpc, now);
      for (let i = 0; i < messages.length; i += 1) this.#followers.sent(messages[i]!, now);
    } else if (wasLeader) this.#onSteppedDown(now);
  }

  /**
   * The core keeps the true time, so a timeout that expires during a stall makes it blame its disk
   * or the other members. This returns the event with the real reason.
   */
  explain(event: Event, { type }: Message): Event {
    if (type !== 'Tick' || event.type !== 'BecameRole' || event.role !== 'follower') return event;
    const { runningClock, electionTimeoutMax } = this.#context;
    const stalled = runningClock.stalledWithin(electionTimeoutMax);
    if (stalled < Math.max(electionTimeoutMax / 2, this.#limit)) return event;
    return { ...event, reason: `it did not run for ${seconds(stalled)}` };
  }

  #onStall(stall: Stall): void {
    const { milliseconds } = stall;
    if (milliseconds < this.#limit) return;
    const cause = findCause(stall);
    this.stalledMilliseconds[cause] += milliseconds;
    const sentence = `did not run for ${seconds(milliseconds)}: ${describeCause(cause, stall)}`;
    this.#lines.add({ kind: 'stall', milliseconds, sentence }, cause);
  }

  #onSlowAnswer(id: MemberId, { entry, roundTrip }: AnswerTimes): void {
    const acknowledged = entry === null ? '' : `${seconds(entry)} to acknowledge an entry, and `;
    const sentence = `${this.#name(id)} took ${acknowledged}${seconds(roundTrip)} to answer a heartbeat`;
    this.#lines.add({ kind: 'answer', milliseconds: entry ?? roundTrip, sentence }, id);
  }

  #onSteppedDown(now: number): void {
    const configuration = this.#context.configuration();
    // Between two stalls, it may have run too briefly to read the answers.
    const stalled = this.#context.runningClock.stalledWithin(this.#context.electionTimeoutMax);
    const silent = this.#followers
      .end(now)
      .filter(({ id, milliseconds }) => milliseconds > stalled && memberOf(configuration, id));
    if (silent.length === 0) return;
    const who = silent.map(
      ({ id, milliseconds, isHeard }) =>
        `from ${this.#name(id)} for ${seconds(milliseconds)}${isHeard ? ', whose own requests still arrived' : ''}`,
    );
    const sentence = `steps down; it ran and sent heartbeats, but got no answer ${who.join(', nor ')}`;
    const milliseconds = Math.max(...silent.map((one) => one.milliseconds));
    this.#lines.add({ kind: 'silence', milliseconds, sentence });
  }

  #name(id: MemberId): string {
    const name = memberOf(this.#context.configuration(), id)?.name;
    return name && name !== `n${id}` ? `member ${id} (${name})` : `member ${id}`;
  }

  /** Only a delay that can cause an election is a warning. */
  #log(delay: Delay): void {
    const { log, electionTimeoutMin, configuration } = this.#context;
    const isLong = delay.milliseconds >= Math.max(electionTimeoutMin, MIN_WARNING_MS);
    const isWarning = isLong && configuration().members.length > 1;
    const milliseconds = Math.round(delay.milliseconds);
    log({ type: 'Delay', ...delay, milliseconds, ...(isWarning && { isWarning }) });
  }
}

function findCause({ milliseconds, ran, waited }: Stall): StallCause {
  if (ran + (waited ?? 0) < milliseconds / 2) return 'paused';
  // On a busy host, code that keeps the thread also waits for a CPU, often for most of the time.
  const isLongTurn = ran > MIN_LIMIT_MS && ran > milliseconds / 20;
  return isLongTurn || ran > (waited ?? 0) ? 'code' : 'cpu';
}

function describeCause(cause: StallCause, { ran, waited }: Stall): string {
  const times = `${seconds(ran)} on a CPU${waited === null ? '' : `, ${seconds(waited)} waiting for a CPU`}`;
  if (cause === 'cpu') return `its host gave it too little CPU time (${times})`;
  if (cause === 'code')
    return `code or garbage collection in its process blocked the main thread (${times})`;
  const unknown = waited === null ? ', or waited for a CPU' : '';
  return `its process or host was paused, or it was blocked in a synchronous call${unknown} (${times})`;
}
