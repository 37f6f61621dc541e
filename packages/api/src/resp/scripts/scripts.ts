/**
 * Redis scripts for one port. They run on this member and not in the replicated state machine, so
 * other members need neither Lua nor the same clock and random numbers: only the writes of a script
 * are replicated.
 */
import { Failure, type Reply } from '../codec/reply.ts';
import type { OptimisticTransaction, Work } from '../optimistic/transaction.ts';
import { Lua, type LuaJob, type LuaResult, sha1Of } from './lua.ts';
import { replyOf } from './lua-values.ts';
import { randomWords } from './random-words.ts';

/**
 * Limit for all stored scripts; the least recently used one is dropped first, and clients send it
 * again.
 */
const MAX_BYTES = 8 * 1024 * 1024;

export interface Script {
  readonly sha: string;
  readonly source: string;
  readonly keys: readonly Buffer[];
  readonly args: readonly Buffer[];
  /** The seed of the script's random numbers, the same for all runs of one call. */
  readonly seed: string;
}

export class Scripts {
  readonly #transaction: OptimisticTransaction;
  readonly #sources = new Map<string, string>();
  #bytes = 0;
  #loading: Promise<Lua> | null = null;
  #lua: Lua | null = null;

  constructor(transaction: OptimisticTransaction) {
    this.#transaction = transaction;
  }

  sourceOf(sha: string): string | undefined {
    const source = this.#sources.get(sha);
    if (source === undefined) return undefined;
    this.#sources.delete(sha);
    this.#sources.set(sha, source);
    return source;
  }

  has(sha: string): boolean {
    return this.#sources.has(sha);
  }

  add(source: string): string {
    const sha = sha1Of(source);
    this.#forget(sha);
    this.#sources.set(sha, source);
    this.#bytes += source.length;
    for (const old of this.#sources.keys()) {
      if (this.#bytes <= MAX_BYTES || old === sha) break;
      this.#forget(old);
    }
    return sha;
  }

  #forget(sha: string): void {
    this.#bytes -= this.#sources.get(sha)?.length ?? 0;
    this.#sources.delete(sha);
  }

  flush(): void {
    this.#sources.clear();
    this.#bytes = 0;
  }

  /** Compiles and caches a script. Returns its SHA1, or an error. */
  async load(source: string): Promise<Reply> {
    await this.#ready();
    const error = this.#lua!.compile(sha1Of(source), withoutShebang(source));
    return error === null ? this.add(source) : new Failure(error);
  }

  /** Executes work that contains scripts, as an optimistic transaction. */
  async execute(work: Work, client: { readonly hasDisconnected: boolean }): Promise<Reply> {
    await this.#ready();
    return await this.#transaction.execute(work, client);
  }

  /** Lua is loaded with the first script, so that members without scripts do not need it. */
  async #ready(): Promise<void> {
    this.#loading ??= Lua.load();
    this.#lua = await this.#loading;
  }

  /**
   * Runs a script once, with `command` for its calls of Redis. Returns undefined if `command` does,
   * because data must be read first. Throws a Failure if the transaction must change nothing.
   */
  run(script: Script, command: LuaJob['command']): Reply | undefined {
    const { sha, source, keys, args } = script;
    const result = this.#runJob({
      sha,
      source: withoutShebang(source),
      keys: keys.map((key) => key.toString('latin1')),
      args: args.map((argument) => argument.toString('latin1')),
      random: randomWords(script.seed),
      command,
    });

    if (result.kind === 'abandoned') return undefined;
    if (result.kind === 'returned') return replyOf(result.value);
    if (result.kind === 'exceeded') throw new Failure(result.text);
    if (result.isCompileError) this.#forget(sha);
    const where = result.line === 0 ? '' : ` script: ${sha}, on @user_script:${result.line}.`;
    return new Failure(`${result.text}${where}`);
  }

  #runJob(job: LuaJob): LuaResult {
    try {
      return this.#lua!.run(job);
    } catch (thrown) {
      // This instance may be in an undefined state.
      this.#lua = null;
      this.#loading = null;
      throw new Failure(`ERR the script failed, and nothing was changed: ${String(thrown)}`);
    }
  }
}

/** Blanks a first line such as `#!lua flags=no-writes`, so that line numbers stay the same. */
function withoutShebang(source: string): string {
  return source.startsWith('#!') ? source.replace(/^[^\n]*/, '') : source;
}
