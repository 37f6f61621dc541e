/**
 * A member's problems: lasting conditions that an operator should know about. The log, `status`,
 * `/readyz`, `/metrics` and the alerts all read this list. A problem is either raised and cleared
 * explicitly, or polled by a function.
 */
import type { Problem } from '../../../wire/src/index.ts';
import type { Cancel, Clock } from './clock.ts';
import type { EventLog, NodeEvent } from './events.ts';

interface Kind {
  /** Level of its line in the log. */
  readonly level: NodeEvent['level'];
  /** What the code means in general. Each problem's own message is more specific. */
  readonly meaning: string;
  /** How long the problem must last before it is logged, in ms. */
  readonly patience?: number;
  /**
   * The code that this problem escalates to. While that lasts, this one is not logged as cleared.
   */
  readonly worse?: string;
}

interface Raised extends Problem {
  readonly code: ProblemCode;
  /** When to log it, or null once it has been logged. */
  readonly logAt: number | null;
}

/** All problem codes. */
export const PROBLEMS = {
  // StorageWarning has already logged it.
  DAMAGED: { level: 'debug', meaning: 'the data directory lacks entries that it once held' },
  COMMITTED_DROPPED: {
    level: 'error',
    meaning: 'committed entries are lost, because disks were restored from old copies',
  },
  // Members that start or stop together are briefly unreachable.
  PEER_UNREACHABLE: {
    level: 'warn',
    meaning: 'another member cannot be reached',
    patience: 5000,
  },
  LINK_SLOW: { level: 'warn', meaning: 'a follower stores nothing, because its link is too slow' },
  WRITES_REFUSED: {
    level: 'warn',
    meaning: 'writes are refused, because too many are waiting to be replicated',
  },
  REQUESTS_REFUSED: { level: 'warn', meaning: 'too many calls or watches are open' },
  LINKS_OVERLOADED: {
    level: 'warn',
    meaning: 'this member gave up leadership, because its links could not carry the writes',
  },
  ADDRESS_DOUBTFUL: {
    level: 'warn',
    meaning: 'a member has an address at which others cannot reach it',
  },
  // PeerRefused has already logged it.
  PEER_REFUSED: {
    level: 'debug',
    meaning: 'this member and another one refuse to connect with each other',
  },
  MEMBER_TOO_OLD: {
    level: 'warn',
    meaning: 'a member runs a version that is too old to read new entries of the log',
  },
  CERTIFICATE_UNUSABLE: { level: 'warn', meaning: 'a certificate would fail new TLS handshakes' },
  CERTIFICATE_ENDS: { level: 'warn', meaning: 'a certificate expires soon, or has expired' },
  // The reload has already logged it, or has thrown.
  RELOAD_REFUSED: {
    level: 'debug',
    meaning: 'the last reload has refused certificates, or lines of the tokens file',
  },
  NO_LEADER: {
    level: 'warn',
    meaning: 'no leader has been known for longer than an election takes',
  },
  COMMITS_STALLED: { level: 'error', meaning: "no majority stores the leader's entries" },
  NO_PROGRESS: {
    level: 'warn',
    meaning: 'a temporary state, such as a repair or a snapshot transfer, makes no progress',
  },
  WATCHES_REFUSED: {
    level: 'warn',
    meaning: 'this member lags in applying committed entries, and so serves no watches',
  },
  // Each attempt was already logged.
  BACKUP_FAILED: { level: 'debug', meaning: 'the last scheduled backup failed' },
  // A new cluster has this problem until its first backup is made.
  BACKUP_NEEDED: {
    level: 'warn',
    meaning: 'the latest state cannot be restored from the object store, so a new backup is needed',
    patience: 10_000,
  },
  BACKUP_STORE: {
    level: 'warn',
    meaning:
      "the object store refuses deletions, drops metadata, uses cold storage, or holds another cluster's backups",
  },
  ARCHIVE_LAGS: { level: 'warn', meaning: 'the archive of the log lags', worse: 'ARCHIVE_GAP' },
  ARCHIVE_GAP: {
    level: 'error',
    meaning: 'the archive of the log has a gap, because entries could not be uploaded',
  },
  DISK_FULL: { level: 'error', meaning: 'the volume is full: nothing is written' },
  DISK_LOW: { level: 'warn', meaning: 'the volume is nearly full', worse: 'DISK_FULL' },
  DISK_SLOW: { level: 'warn', meaning: 'the disk takes seconds for a write', worse: 'DISK_FULL' },
  STATE_LIMIT: {
    level: 'error',
    meaning: 'the state has reached its size limit: only reads and deletions are accepted',
  },
  STATE_NEAR_LIMIT: {
    level: 'warn',
    meaning: 'the state is near its size limit',
    worse: 'STATE_LIMIT',
  },
  STATE_UNSTORABLE: { level: 'error', meaning: 'the state holds a value that cannot be stored' },
  STATE_LARGE: {
    level: 'warn',
    meaning: 'the state of a definition without tables is so large that snapshots block the member',
  },
  STATE_CORRUPT: { level: 'error', meaning: 'the rows on disk fail their check' },
  STATE_DIVERGED: {
    level: 'error',
    meaning: 'another member has another state at the same entry',
    // The digest that makes a majority may still be under way.
    patience: 1000,
  },
  MACHINE_STUCK: { level: 'error', meaning: 'a command, query or timer does not return' },
  RESTART_NEEDED: {
    level: 'error',
    meaning: 'the machine still uses modules that a hard stop may have left half updated',
  },
  WORK_HELD_BACK: {
    level: 'error',
    meaning: 'a row, effect or live query is held back, since the process has ended in it',
  },
  NO_TIME_LIMIT: { level: 'warn', meaning: 'an open inspector lifts the time limit of handlers' },
  STRAY_ERROR: { level: 'warn', meaning: 'the machine has caused an error that nothing caught' },
  MACHINE_OUTDATED: {
    level: 'error',
    meaning: "the stored rows have a later version than this member's code",
  },
  // A member that replays its log passes through earlier fields and index entries.
  FIELDS_CONFLICT: {
    level: 'error',
    meaning:
      "this member's code may have renamed a stored table or field without declaring the rename",
    patience: 1000,
  },
  INDEX_DIFFERS: {
    level: 'warn',
    meaning: 'an index function on this member returns keys that differ from the stored keys',
    patience: 5000,
  },
  INDEX_REMOVED: {
    level: 'warn',
    meaning: 'a leader has removed a unique index that this member declares',
    patience: 1000,
  },
  MIGRATION_FAILS: { level: 'error', meaning: 'rows cannot be migrated or indexed' },
  EFFECT_FAILS: { level: 'error', meaning: 'an effect of the machine keeps failing' },
  COMMANDS_PAUSED: { level: 'warn', meaning: 'commands are refused until they are resumed' },
  TIMERS_PAUSED: { level: 'warn', meaning: 'timers wait until they are resumed' },
  EFFECTS_PAUSED: { level: 'warn', meaning: 'effects wait until they are resumed' },
  TIMER_FAILS: { level: 'error', meaning: 'a timer of a definition with tables keeps failing' },
  TIME_AHEAD: {
    level: 'warn',
    meaning: "the time that handlers see is ahead of this member's clock",
  },
  CLIENTS_SLOW: { level: 'warn', meaning: 'clients read their replies or events too slowly' },
  CLIENTS_REFUSED: {
    level: 'warn',
    meaning: 'a client port is full, or few file descriptors are left',
  },
  // Members that start together find each other within a second.
  FOUNDING: {
    level: 'info',
    meaning: 'the initial members have not all answered each other yet',
    patience: 3000,
  },
} as const satisfies Readonly<Record<string, Kind>>;

export type ProblemCode = keyof typeof PROBLEMS;

/** Milliseconds between two checks of watched problems. */
const POLL_INTERVAL_MS = 1000;

interface Watched {
  readonly code: ProblemCode;
  readonly check: () => string | null | ReadonlyMap<string, string>;
}

export class Problems {
  readonly #clock: Clock;
  readonly #log: EventLog;
  readonly #all = new Map<string, Raised>();
  /** Problems that have ended, but are not logged as cleared while a worse one lasts. */
  readonly #ended = new Map<string, Raised>();
  readonly #watched: Watched[] = [];
  #cancel: Cancel = () => {};
  #isStopped = false;

  constructor(clock: Clock, log: EventLog) {
    this.#clock = clock;
    this.#log = log;
  }

  /**
   * Raises a problem. `subject` distinguishes problems with the same code (a member's id, a file),
   * and is '' if there can be only one. `message` names the cause, then the remedy. A problem is
   * logged again only if its message changes.
   */
  raise(code: ProblemCode, subject: string, message: string, rowKey?: string): void {
    const key = `${code} ${subject}`;
    const known = this.#all.get(key);
    const row = rowKey === undefined ? null : { rowKey };
    if (known?.sentence === message) {
      Object.assign(known, row);
      return;
    }
    const { patience: logDelay = 0 }: Kind = PROBLEMS[code];
    const logAt = known === undefined ? this.#clock.now() + logDelay : (known.logAt ?? 0);
    const since = known?.since ?? Date.now();
    this.#ended.delete(key);
    this.#all.set(key, { code, subject, sentence: message, since, logAt, ...row });
    this.#logDue();
  }

  clear(code: ProblemCode, subject: string): void {
    // Problems are not solved by stopping the member.
    if (this.#isStopped) return;
    const key = `${code} ${subject}`;
    const known = this.#all.get(key);
    if (known === undefined) return;
    this.#all.delete(key);
    if (known.logAt !== null) return;
    this.#ended.set(key, known);

    for (const [endedKey, { code, subject, sentence }] of this.#ended) {
      const { worse }: Kind = PROBLEMS[code];
      if (this.#all.has(`${worse} ${subject}`)) continue;
      this.#ended.delete(endedKey);
      this.#log({ type: 'ProblemCleared', code, subject, sentence });
    }
  }

  /**
   * Polls `check` about once a second and whenever the list is read. It returns the problem's
   * message, null if there is no problem, or a message for each subject.
   */
  watch(code: ProblemCode, check: Watched['check']): void {
    this.#watched.push({ code, check });
    if (this.#watched.length === 1) this.#schedulePoll();
  }

  /** Returns the current problems, oldest first. */
  list(): readonly Problem[] {
    this.#check();
    return [...this.#all.values()].map(({ logAt: _, ...problem }) => problem);
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel();
  }

  #schedulePoll(): void {
    this.#cancel = this.#clock.after(POLL_INTERVAL_MS, () => {
      this.#check();
      this.#schedulePoll();
    });
  }

  #check(): void {
    for (const { code, check } of this.#watched) {
      const found = check();
      if (found === null) this.clear(code, '');
      else if (typeof found === 'string') this.raise(code, '', found);
      else this.#replace(code, found);
    }
    this.#logDue();
  }

  #replace(code: ProblemCode, messages: ReadonlyMap<string, string>): void {
    for (const known of this.#all.values()) {
      if (known.code === code && !messages.has(known.subject)) this.clear(code, known.subject);
    }
    for (const [subject, message] of messages) this.raise(code, subject, message);
  }

  #logDue(): void {
    for (const [key, problem] of this.#all) {
      const { logAt, code, subject, sentence } = problem;
      if (logAt === null || logAt > this.#clock.now()) continue;
      this.#all.set(key, { ...problem, logAt: null });
      this.#log({ type: 'ProblemRaised', code, subject, sentence });
    }
  }
}
