/**
 * The private state of an optimistic transaction: a small instance of the state machine that holds
 * the values read from the member. The transaction can read its own writes. Its changes become one
 * `transact` command, which does nothing if any key that was read has changed, including absent
 * keys. Queries without keys (KEYS, SCAN, DBSIZE) have guards of their own (namespace-reads.ts).
 *
 * A script that needs a key which has not been read must run again. To discover more than one key
 * per run, it first continues with guessed values, for as many commands as it has already executed.
 * The result of such a run is discarded. So a loop over n keys takes about log n runs and O(n)
 * commands.
 */

import {
  bloomReserve,
  describe,
  expire,
  get,
  hllAdd,
  type KvCommand,
  type KvDescribed,
  type KvGuard,
  type KvItem,
  KvMachine,
  type KvQuery,
  type KvResult,
  persist,
  put,
  removeMany,
  ringSize,
} from '../../../../kv/src/index.ts';
import type { Reply } from '../codec/reply.ts';
import { expectResult, type TransactionCommand } from '../kv/results.ts';
import { NamespaceReads } from './namespace-reads.ts';

export interface KeyRef {
  readonly namespace: string;
  readonly key: string;
}

/** The value of a key when it was read. */
export interface ReadKey extends KeyRef {
  /** The key's metadata, or null if it does not exist. */
  readonly known: Pick<KvDescribed, 'type' | 'revision' | 'expires'> | null;
  /** The item, if the key holds a plain value. */
  readonly item: KvItem | null;
}

/** Data that a script needs and that must be read before it runs again. */
export interface MissingData {
  readonly keys: readonly KeyRef[];
  readonly queries: readonly KvQuery[];
}

/** What was read from the member. */
export interface ReadData {
  /** Keys, indexed by `keyId`. */
  readonly found: ReadonlyMap<string, ReadKey>;
  /** The answer to a query over a namespace, if it was read. */
  answerTo(query: KvQuery): KvResult | undefined;
}

export interface RunOptions {
  /** Cluster time, in ms. */
  readonly time: number;
  /** The replies to TIME in earlier runs, in order. A run appends those beyond them. */
  readonly timeReplies: Reply[];
  readonly mayGuess: boolean;
  /** Whether the run must end at once. */
  isLate(): boolean;
}

/** Commands that a run may execute on guessed values, beyond as many as it has executed before. */
const MIN_GUESSES = 16;
/** The revision that marks keys which the script wrote. No log entry has this index. */
const WRITTEN = Number.MAX_SAFE_INTEGER;
/** Marks keys whose expiry alone was changed, which is allowed even when the state is full. */
const EXPIRY_CHANGED = WRITTEN - 1;
/** The revision of a key that an earlier script of the same commit wrote. No guard has it. */
const UNCOMMITTED = WRITTEN - 2;
/** Queries over a whole namespace. */
const NAMESPACE_QUERIES: ReadonlySet<string> = new Set(['keys', 'count']);
const MULTI_KEY_COMMANDS: ReadonlySet<string> = new Set(['deleteMany', 'getMany', 'exists']);
const SINGLE_KEY_COMMANDS: ReadonlySet<string> = new Set([
  'put',
  'delete',
  'increment',
  'append',
  'expire',
  'persist',
  'get',
  'describe',
]);

export class TransactionState {
  readonly namespaceReads = new NamespaceReads();
  /** Whether the last commands have asked for more items than a reply may hold. */
  isReplyTooLarge = false;
  readonly #machine = new KvMachine();
  /** Whether a result depends on the cluster time, which no guard checks. */
  isTimeAsked = false;
  /** The keys that the script has declared or used. */
  readonly #found = new Map<string, ReadKey>();
  readonly #read: ReadData;
  readonly #options: RunOptions;
  readonly #missing = { keys: [] as KeyRef[], queries: [] as KvQuery[] };
  /** Keys in a loop mostly have values of one form, so the last one that was read is the guess. */
  #guess: Pick<ReadKey, 'known' | 'item'> = { known: null, item: null };
  /** For each absent key that the script has created and deleted, the step that created it. */
  readonly #passing = new Map<string, TransactionCommand>();
  #commands = 0;
  #timeCalls = 0;
  #maxCommands = Infinity;

  /** The `declared` keys have been read, and are guarded even if the script does not use them. */
  constructor(read: ReadData, declared: readonly KeyRef[], options: RunOptions) {
    this.#read = read;
    this.#options = options;
    for (const ref of declared) this.#use(ref);
  }

  /**
   * Returns the reply that this call of TIME had in earlier runs, since key names may depend on it.
   */
  repeatableTime(now: Reply): Reply {
    const { timeReplies } = this.#options;
    if (this.#timeCalls === timeReplies.length) timeReplies.push(now);
    return timeReplies[this.#timeCalls++]!;
  }

  /** The cluster time of this run. */
  get time(): number {
    return this.#options.time;
  }

  /** The data that this run lacked. Unless it is null, the run's result must be discarded. */
  get missing(): MissingData | null {
    const { keys, queries } = this.#missing;
    return keys.length > 0 || queries.length > 0 ? this.#missing : null;
  }

  /**
   * Applies commands to the private state. Returns null if one is not supported here, and undefined
   * if the run must end because data is missing or time is up. Of a page of keys, the caller uses only
   * those that begin with `keyPrefix`.
   */
  execute(commands: readonly KvCommand[], keyPrefix = ''): KvResult[] | null | undefined {
    if (!commands.every((one) => NAMESPACE_QUERIES.has(one[0]) || isAboutKeys(one))) return null;

    this.#commands += 1;
    for (const ref of commands.flatMap(keysOf)) this.#use(ref);
    const queries = commands.filter(
      (command): command is KvQuery =>
        NAMESPACE_QUERIES.has(command[0]) && this.#read.answerTo(command as KvQuery) === undefined,
    );
    this.#missing.queries.push(...queries);
    if (queries.length > 0 || this.#commands > this.#maxCommands || this.#options.isLate()) {
      return undefined;
    }

    this.#machine.beginAnswer();
    const results = commands.map((command) => this.#applyOne(command, keyPrefix));
    this.isReplyTooLarge = results.some(
      (result, at) =>
        result.status === 'refused' &&
        result.code === 'TOO_LARGE' &&
        commands[at]![0].startsWith('get'),
    );
    this.isTimeAsked ||= results.some(
      (result, at) =>
        (result.status === 'described' && result.expires !== null) ||
        comparesDeadlines(commands[at]!),
    );
    return results;
  }

  /** Brings the key into the machine, with a guessed value if it was not read. */
  #use(ref: KeyRef): void {
    const id = keyId(ref);
    if (this.#found.has(id)) return;
    const found = this.#read.found.get(id);
    if (found === undefined) {
      this.#missing.keys.push(ref);
      const limit = this.#options.mayGuess ? 2 * this.#commands + MIN_GUESSES : 0;
      this.#maxCommands = Math.min(this.#maxCommands, limit);
    } else if (found.known !== null) this.#guess = { known: found.known, item: found.item };
    this.#restore(found ?? { ...ref, ...this.#guess });
  }

  #applyOne(command: KvCommand, keyPrefix: string): KvResult {
    if (NAMESPACE_QUERIES.has(command[0])) {
      const answer = this.#read.answerTo(command as KvQuery)!;
      this.namespaceReads.record(command as KvQuery, keyPrefix, answer);
      return this.#withOwnChanges(command[1] as string, answer);
    }
    if (command[0] === 'delete' || command[0] === 'deleteMany')
      for (const ref of keysOf(command)) this.#noteDeletion(this.#found.get(keyId(ref))!);
    const index = this.#keepsValue(command) ? EXPIRY_CHANGED : WRITTEN;
    return this.#machine.apply(command, { index, time: this.time, sessionId: 0 });
  }

  /** WATCH must notice a key that exists only in the middle of a script. */
  #noteDeletion(found: ReadKey): void {
    if (found.known !== null) return;
    const created = this.#machine.query(describe(found.namespace, found.key));
    if (created.status !== 'described') return;
    const creation = this.#stepTo(found, created, this.#writtenItem(found, created));
    this.#passing.set(keyId(found), creation);
  }

  /** Whether the command sets the expiry of a key whose value the script has not written. */
  #keepsValue(command: KvCommand): boolean {
    if (command[0] !== 'expire' && command[0] !== 'persist') return false;
    const before = this.#machine.query(describe(command[1], command[2]));
    return before.status === 'described' && before.revision !== WRITTEN;
  }

  /**
   * Adjusts the result of a query over a namespace by the keys that the script added or deleted.
   */
  #withOwnChanges(namespace: string, result: KvResult): KvResult {
    const exists = (key: string): boolean =>
      this.#machine.query(describe(namespace, key)).status === 'described';
    const isGone = (key: string): boolean =>
      Boolean(this.#found.get(keyId({ namespace, key }))?.known) && !exists(key);
    const used = (): ReadKey[] =>
      [...this.#found.values()].filter((applyOne) => applyOne.namespace === namespace);
    const added = (): string[] =>
      used().flatMap(({ key, known }) => (known === null && exists(key) ? [key] : []));

    if (result.status === 'counted') {
      const gone = used().filter(({ key }) => isGone(key));
      return { ...result, count: result.count + added().length - gone.length };
    }
    if (result.status !== 'keys') return result;
    const left = result.keys.filter((key) => !isGone(key));
    // New keys appear on the last page.
    return { ...result, keys: result.cursor === 0 ? [...left, ...added()] : left };
  }

  /** The ids of the keys that the script has declared or used. */
  get keyIds(): string[] {
    return [...this.#found.keys()];
  }

  /** The guard that holds while one of these keys is as it was read. */
  guardOf(id: string): KvGuard {
    const { namespace, key, known } = this.#found.get(id)!;
    return [namespace, key, known === null ? ['absent'] : ['revision', known.revision]];
  }

  /**
   * The commands that bring the keys into the state in which the script left them, and the changed
   * keys as a script that runs next would read them.
   */
  changes(): { readonly steps: TransactionCommand[]; readonly written: ReadKey[] } {
    const gone = new Map<string, string[]>();
    const creations: TransactionCommand[] = [];
    const steps: TransactionCommand[] = [];
    const written: ReadKey[] = [];
    for (const [id, found] of this.#found) {
      const { namespace, key, known } = found;
      const left = this.#machine.query(describe(namespace, key));
      if (left.status !== 'described') {
        const creation = this.#passing.get(id);
        if (creation !== undefined) creations.push(creation);
        else if (known === null) continue;
        if (!gone.has(namespace)) gone.set(namespace, []);
        gone.get(namespace)!.push(key);
        written.push({ namespace, key, known: null, item: null });
      } else if (left.revision >= EXPIRY_CHANGED) {
        const item = this.#writtenItem(found, left);
        steps.push(this.#stepTo(found, left, item));
        const next = { type: left.type, revision: UNCOMMITTED, expires: left.expires };
        written.push({ namespace, key, known: next, item: item ?? found.item });
      }
    }
    const deletions = [...gone].map(([namespace, keys]) => removeMany(namespace, keys));
    return { steps: [...creations, ...deletions, ...steps], written };
  }

  /** The item of a key whose value the script has written, or else null. */
  #writtenItem({ namespace, key }: KeyRef, { type, revision }: KvDescribed): KvItem | null {
    if (type !== 'value' || revision !== WRITTEN) return null;
    return expectResult(this.#machine.query(get(namespace, key)), 'found').item;
  }

  #stepTo(
    { namespace, key, known }: ReadKey,
    { expires }: KvDescribed,
    item: KvItem | null,
  ): TransactionCommand {
    const ttl = expires === null ? null : Math.max(1, expires - this.time);
    if (item === null) return ttl === null ? persist(namespace, key) : expire(namespace, key, ttl);

    const isKept = known !== null && known.expires === expires && expires !== null;
    const expiry = isKept ? { keepTtl: true } : ttl === null ? {} : { ttl };
    return put(namespace, key, item.value, { anyType: true, ...expiry });
  }

  #restore(found: ReadKey): void {
    const { namespace, key, known, item } = found;
    this.#found.set(keyId(found), found);
    if (known === null) return;

    const { type, revision, expires } = known;
    const context = { index: revision, time: this.time, sessionId: 0 };
    if (type === 'value') this.#machine.apply(put(namespace, key, item!.value), context);
    // No command that scripts can use reads the contents, only the type.
    else if (type === 'hyperloglog') this.#machine.apply(hllAdd(namespace, key, []), context);
    else if (type === 'ring') this.#machine.apply(ringSize(namespace, key, 1), context);
    else {
      this.#machine.apply(bloomReserve(namespace, key, { capacity: 1, error: 0.5 }), context);
    }
    if (expires === null) return;
    this.#machine.apply(expire(namespace, key, Math.max(1, expires - this.time)), context);
  }
}

export function keyId({ namespace, key }: KeyRef): string {
  return `${namespace}/${key}`;
}

/** Whether a private state can apply the command, once it has the keys that the command names. */
export function isAboutKeys([name]: KvCommand): boolean {
  return SINGLE_KEY_COMMANDS.has(name) || MULTI_KEY_COMMANDS.has(name);
}

export function keysOf(command: KvCommand): KeyRef[] {
  const [name, namespace, keys] = command;
  if (NAMESPACE_QUERIES.has(name)) return [];
  const all = MULTI_KEY_COMMANDS.has(name) ? (keys as readonly string[]) : [keys as string];
  return all.map((key) => ({ namespace: namespace as string, key }));
}

const comparesDeadlines = (command: KvCommand): boolean =>
  command[0] === 'expire' && (command[4] === 'later' || command[4] === 'earlier');
