/**
 * A stream whose results belong together (docs/applications/live-queries.md). It holds them back
 * until all of its queries are current at one index of the log, and then sends them with a mark.
 */
import { createHash, randomUUID } from 'node:crypto';
import type { Answer, LivePort, LiveProgress } from '../../../machine/src/index.ts';
import { mustWaitLong } from './answers.ts';
import {
  type Entry,
  EventStream,
  RETRY,
  type Result,
  type StreamOptions,
  withFields,
} from './event-stream.ts';

/** A busy member may never have all queries current, so results wait at most this many ms. */
const MAX_WAIT = 1000;
/** The results of one mark are written together, unless the socket holds this many bytes. */
const MAX_BUFFERED = 256 * 1024;

const etags = new WeakMap<Answer, string>();

function etagOf({ answer, json }: Result): string {
  if (!etags.has(answer))
    etags.set(answer, createHash('sha256').update(json).digest('base64url').slice(0, 22));
  return etags.get(answer)!;
}

export class MarkedStream extends EventStream {
  readonly id = randomUUID();
  readonly #progress: LiveProgress;
  /** The request of each query's latest watch. A query has none before its first result. */
  readonly #watches = new WeakMap<Entry, object>();
  /** Marks do not wait for the first result of these, which may need an index to be built. */
  readonly #late = new WeakSet<Entry>();
  /**
   * The queries that have failed with LIMIT_EXCEEDED. The stream sends their errors at once, so
   * that they do not hold up the results of the other queries.
   */
  readonly #exceeded = new WeakSet<Entry>();
  /** The client waits for a mark at this index or a later one. */
  #wanted = 0;
  /** The index of the latest run that this stream has seen. */
  #index = 0;
  #isWaiting = false;
  #hasUnmarked = false;
  /** After a wait in vain, results are not held back until a mark with an index has succeeded. */
  #hasTimedOut = false;
  #isCheckQueued = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: StreamOptions, progress: LiveProgress) {
    super(options);
    this.#progress = progress;
  }

  get needsDrain(): boolean {
    return this.response!.writableNeedDrain;
  }

  /** Asks for a mark even if no result changes. The comment shows that the stream is alive. */
  markAfter(index: number): void {
    this.#wanted = Math.max(this.#wanted, index);
    this.keepAlive();
    this.flush();
  }

  override end(): void {
    super.end();
    this.#stopWaiting();
  }

  protected override get opening(): string {
    return `event: stream\ndata: {"stream":"${this.id}"}\n\n${RETRY}`;
  }

  protected override portOf(entry: Entry): LivePort {
    const port = super.portOf(entry);
    return {
      ...port,
      read: (request, done) =>
        port.read(request, (outcome) => {
          if ('value' in outcome) this.#onRead(entry, outcome.value as Answer);
          done(outcome);
        }),
      watch: (request, onEvent, onEnd) => {
        this.#watches.set(entry, request as object);
        const notify = (index: number, value: unknown): void => {
          onEvent(index, value);
          // An unchanged result can be the last thing that a mark waits for.
          if (this.#isWaiting) this.#seekMark();
        };
        return port.watch(request, notify, onEnd);
      },
    };
  }

  #onRead(entry: Entry, answer: Answer): void {
    if (answer[1] === 'LIMIT_EXCEEDED') this.#exceeded.add(entry);
    if (!mustWaitLong(answer)) return;
    this.#late.add(entry);
    if (this.#isWaiting) this.#seekMark();
  }

  protected override flush(): void {
    if (this.isEnded || this.needsDrain) return;
    for (const entry of this.changed)
      if (entry.query?.end !== null || this.#exceeded.has(entry)) this.#send(entry);
    if (this.isEnded) return;
    if (this.entries.size === 0) {
      this.#giveUp();
      this.#stopWaiting();
      return;
    }
    this.#isWaiting = true;
    this.#seekMark();
    if (this.changed.size > 0 || this.#hasUnmarked || this.#index > 0)
      this.#timer ??= setTimeout(() => this.#giveUp(), MAX_WAIT).unref();
  }

  /** The client may still add queries. */
  protected override onEmpty(): void {}

  protected override eventOf(entry: Entry, result: Result): string {
    const etag = etagOf(result);
    const json = etag === entry.etag ? '{"unchanged":true}' : result.json;
    entry.etag = undefined;
    const index = this.#isCurrent(entry) ? Math.max(result.index, this.#index) : result.index;
    return `id: ${index}\ndata: ${withFields(`"at":${entry.at},"etag":"${etag}"`, json)}\n\n`;
  }

  #isCurrent(entry: Entry): boolean {
    const watch = this.#watches.get(entry);
    return watch ? this.#progress.isCurrent(watch, this.#index) : this.#late.has(entry);
  }

  /**
   * A result that has waited for the check of its token comes after its run, and needs no other.
   */
  #seekMark(): void {
    this.#progress.listen(this.#afterRun, 0);
    if (this.#isCheckQueued) return;
    this.#isCheckQueued = true;
    queueMicrotask(() => {
      this.#isCheckQueued = false;
      if (this.#isWaiting && this.#progress.index > 0) this.#afterRun(this.#progress.index);
    });
  }

  readonly #afterRun = (index: number): void => {
    this.#index = index;
    if (index < this.#wanted) {
      this.#progress.listen(this.#afterRun, this.#wanted);
      if (this.changed.size === 0 && !this.#hasUnmarked) return;
    }
    for (const entry of this.entries.values()) {
      if (this.#isCurrent(entry)) continue;
      if (this.#hasTimedOut) this.#sendWithoutIndex();
      return;
    }
    if (!this.#sendChanges()) return;
    this.#mark(index);
    this.#stopWaiting();
    if (index < this.#wanted) this.flush();
  };

  /** Lets the client show the results as they are. A mark with an index is still to come. */
  #giveUp(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const entries = [...this.entries.values()];
    // While no query can be read, as during an election, none is later than the others.
    if (entries.some((entry) => this.#watches.has(entry)))
      for (const entry of entries) this.#late.add(entry);
    this.#sendWithoutIndex();
    if (!this.isEnded) this.#progress.listen(this.#afterRun, 0);
  }

  #sendWithoutIndex(): void {
    this.#sendChanges();
    if (this.#hasUnmarked) this.#mark(null);
  }

  /** Returns false if the socket has no room for all of them. */
  #sendChanges(): boolean {
    const response = this.response!;
    if (response.writableNeedDrain) return false;
    for (const entry of this.changed) {
      if (response.writableLength > MAX_BUFFERED) return false;
      this.#send(entry);
    }
    return true;
  }

  #send(entry: Entry): void {
    this.#hasUnmarked = true;
    this.send(entry);
  }

  #mark(index: number | null): void {
    this.#hasUnmarked = false;
    this.#hasTimedOut = index === null && this.entries.size > 0;
    this.write(`event: mark\ndata: {"mark":${index}}\n\n`);
  }

  #stopWaiting(): void {
    this.#isWaiting = false;
    this.#progress.forget(this.#afterRun);
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}
