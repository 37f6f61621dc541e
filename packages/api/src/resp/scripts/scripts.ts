/**
 * Redis scripts for one port. They run on this member and not in the replicated state machine, so
 * other members need neither Lua nor the same clock and random numbers: only the writes of a script
 * are replicated.
 */
import { Failure, type Reply } from '../codec/reply.ts';
import type { Client, Work, WorkExecutor } from '../optimistic/work.ts';
import { Lua, type LuaJob, sha1Of } from './lua.ts';
import { replyOf } from './lua-values.ts';
import { randomWords } from './random-words.ts';
import { withoutShebang } from './shebang.ts';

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

/** Lua is not loaded, as when another script has broken its instance since this one began. */
class LuaDiscarded extends Error {}

export class Scripts implements WorkExecutor {
  readonly #transaction: WorkExecutor;
  readonly #sources = new Map<string, string>();
  #bytes = 0;
  #loading: Promise<void> | null = null;
  #lua: Lua | null = null;

  constructor(transaction: WorkExecutor) {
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
    const error = await this.#whenReady(() =>
      this.#withLua((lua) => lua.compile(sha1Of(source), withoutShebang(source))),
    );
    return error === null ? this.add(source) : new Failure(error);
  }

  /** Executes works that contain scripts. */
  async execute(works: readonly Work[], client: Client): Promise<readonly Reply[]> {
    return await this.#whenReady(() => this.#transaction.execute(works, client));
  }

  /**
   * Lua is loaded with the first script, so that members without scripts do not need it. Work that
   * finds it discarded has changed nothing yet, and begins again.
   */
  async #whenReady<T>(work: () => T | Promise<T>): Promise<T> {
    for (;;) {
      this.#loading ??= Lua.load().then((lua) => {
        this.#lua = lua;
      });
      await this.#loading;
      try {
        return await work();
      } catch (thrown) {
        if (!(thrown instanceof LuaDiscarded)) throw thrown;
      }
    }
  }

  /**
   * Runs a script once, with `command` for its calls of Redis. Returns undefined if `command` does,
   * because data must be read first. Throws a Failure if the transaction must change nothing.
   */
  run(script: Script, command: LuaJob['command']): Reply | undefined {
    const { sha, source, keys, args } = script;
    const job: LuaJob = {
      sha,
      source: withoutShebang(source),
      keys: keys.map((key) => key.toString('latin1')),
      args: args.map((argument) => argument.toString('latin1')),
      random: randomWords(script.seed),
      command,
    };
    const result = this.#withLua((lua) => lua.run(job));

    if (result.kind === 'abandoned') return undefined;
    if (result.kind === 'returned') return replyOf(result.value);
    if (result.kind === 'exceeded') throw new Failure(result.text);
    if (result.isCompileError) this.#forget(sha);
    const where = result.line === 0 ? '' : ` script: ${sha}, on @user_script:${result.line}.`;
    return new Failure(`${result.text}${where}`);
  }

  #withLua<T>(use: (lua: Lua) => T): T {
    if (this.#lua === null) throw new LuaDiscarded();
    try {
      return use(this.#lua);
    } catch (thrown) {
      // This instance may be in an undefined state.
      this.#lua = null;
      this.#loading = null;
      throw new Failure(`ERR the script failed, and nothing was changed: ${String(thrown)}`);
    }
  }
}
