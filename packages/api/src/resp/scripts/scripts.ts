/**
 * Redis scripts for one port. They run on this member and not in the replicated state machine, so
 * other members need neither Lua nor the same clock and random numbers: only the writes of a script
 * are replicated.
 */
import { ownEntry } from '../../own-entry.ts';
import { mayDo } from '../../protocol.ts';
import { failure } from '../codec/arguments.ts';
import { type CommandTable, planCommand } from '../commands/command.ts';
import { Failure, type Reply } from '../codec/reply.ts';
import type { RedisSession } from '../session.ts';
import { NOT_ALLOWED, replyIn } from './in-state.ts';
import { Lua, type LuaResult, sha1Of } from './lua.ts';
import { type LuaValue, luaOf, replyOf } from './lua-values.ts';
import type { OptimisticTransaction, Work } from '../optimistic/transaction.ts';
import { randomWords } from './random-words.ts';
import type { TransactionState } from '../optimistic/state.ts';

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
  readonly isReadOnly: boolean;
  /** The seed of the script's random numbers, the same for all runs of one call. */
  readonly seed: string;
}

export class Scripts {
  readonly #transaction: OptimisticTransaction;
  readonly #commands: CommandTable;
  readonly #sources = new Map<string, string>();
  #bytes = 0;
  #loading: Promise<Lua> | null = null;
  #lua: Lua | null = null;

  constructor(transaction: OptimisticTransaction, commands: CommandTable) {
    this.#transaction = transaction;
    this.#commands = commands;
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

  async execute(work: Work, session: RedisSession): Promise<Reply> {
    await this.#ready();
    return await this.#transaction.execute(work, session);
  }

  /** Lua is loaded with the first script, so that members without scripts do not need it. */
  async #ready(): Promise<void> {
    this.#loading ??= Lua.load();
    this.#lua = await this.#loading;
  }

  /**
   * Runs a script as part of other work. Undefined: the state needs data that must be read first.
   * If it throws a Failure, nothing is done.
   */
  run(script: Script, session: RedisSession, state: TransactionState): Reply | undefined {
    const { sha, source, keys, args } = script;
    const own = session.forScript();
    const result = this.#result({
      sha,
      source: withoutShebang(source),
      keys: keys.map((key) => key.toString('latin1')),
      args: args.map((argument) => argument.toString('latin1')),
      random: randomWords(script.seed),
      command: (words) => this.#command(words, script, own, state),
    });
    if (result.kind === 'abandoned') return undefined;
    if (result.kind === 'returned') return replyOf(result.value);
    if (result.kind === 'exceeded') throw new Failure(result.text);
    if (result.isCompileError) this.#forget(sha);
    const where = result.line === 0 ? '' : ` script: ${sha}, on @user_script:${result.line}.`;
    return new Failure(`${result.text}${where}`);
  }

  #result(job: Parameters<Lua['run']>[0]): LuaResult {
    try {
      return this.#lua!.run(job);
    } catch (thrown) {
      // This instance may be in an undefined state.
      this.#lua = null;
      this.#loading = null;
      throw new Failure(`ERR the script failed, and nothing was changed: ${String(thrown)}`);
    }
  }

  #command(
    words: readonly string[],
    { isReadOnly }: Script,
    session: RedisSession,
    state: TransactionState,
  ): LuaValue | undefined {
    const args = words.map((word) => Buffer.from(word, 'latin1'));
    const name = words[0]!.toLowerCase();
    const command = ownEntry(this.#commands, name);
    const error = validateCall(command, args.length, session, isReadOnly);
    if (error !== null) return luaOf(failure(error));
    const plan = planCommand(command!, args, session);
    const reply = replyIn(state, plan);
    if (reply === undefined) return undefined;
    return luaOf(name === 'time' ? state.repeatableTime(reply) : reply);
  }
}

function validateCall(
  command: CommandTable[string] | undefined,
  count: number,
  { access }: RedisSession,
  isReadOnly: boolean,
): string | null {
  if (command === undefined) return 'ERR Unknown Redis command called from script';
  const { arity, needs, isImmediate, isNoScript } = command;
  if (arity >= 0 ? count !== arity : count < -arity) {
    return 'ERR Wrong number of args calling Redis command from script';
  }
  if (isImmediate === true || isNoScript === true) return NOT_ALLOWED;
  if (isReadOnly && needs === 'write') {
    return 'ERR Write commands are not allowed from read-only scripts.';
  }
  return mayDo(access, needs)
    ? null
    : "ERR The user executing the script can't run this command or subcommand";
}

/**
 * Blanks a first line such as `#!lua flags=no-writes`, so that line numbers stay the same.
 */
function withoutShebang(source: string): string {
  return source.startsWith('#!') ? source.replace(/^[^\n]*/, '') : source;
}
