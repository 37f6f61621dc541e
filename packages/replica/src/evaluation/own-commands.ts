/**
 * Gathers the commands that a machine proposes by itself (`Supervisor.propose`) into batches, so
 * that the grants and results of many effects share one log entry. Both drivers use it.
 */
import { encode } from '../../../codec/src/index.ts';
import type { Evaluation } from '../contract/evaluation.ts';
import type { AskedRequest, ClientReply } from '../contract/request.ts';

const MAX_COMMANDS = 64;
/** The rest of an entry is for the rows that its commands write. A larger command goes alone. */
const SHARE_OF_ENTRY = 1 / 16;

interface OwnCommand {
  readonly command: unknown;
  readonly done: (answer: unknown) => void;
}

/** @internal */
export interface OwnRequest {
  readonly request: AskedRequest['request'];
  readonly answer: (reply: ClientReply) => void;
}

/** @internal */
export class OwnCommands {
  readonly #maxBytes: number;
  readonly #usageOf: Evaluation['usageOf'];
  readonly #waiting: OwnCommand[] = [];

  constructor(maxEntryBytes: number, usageOf: Evaluation['usageOf']) {
    this.#usageOf = usageOf;
    this.#maxBytes = maxEntryBytes * SHARE_OF_ENTRY;
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0;
  }

  add(command: unknown, done: OwnCommand['done']): void {
    this.#waiting.push({ command, done });
  }

  /** Returns the requests for all commands that wait. Slow ones go apart, so that others can overtake. */
  take(): OwnRequest[] {
    const byUsage = Map.groupBy(this.#waiting.splice(0), ({ command }) => this.#usageOf([command]));
    return [...byUsage.values()].flatMap((commands) => this.#batchesOf(commands).map(requestFor));
  }

  #batchesOf(commands: readonly OwnCommand[]): OwnCommand[][] {
    const batches: OwnCommand[][] = [];
    let room = -1;
    for (const one of commands) {
      const bytes = encode(one.command).length;
      if (bytes > room || batches.at(-1)!.length === MAX_COMMANDS) {
        batches.push([]);
        room = this.#maxBytes;
      }
      batches.at(-1)!.push(one);
      room -= bytes;
    }
    return batches;
  }
}

function requestFor(batch: readonly OwnCommand[]): OwnRequest {
  const commands = batch.map(({ command }) => command);
  return {
    request: { type: 'Batch', sessionId: 0, sequence: 0, firstIncomplete: 0, commands },
    answer(reply) {
      const answers = reply.type === 'Ok' && Array.isArray(reply.value) ? reply.value : [];
      for (const [at, { done }] of batch.entries()) done(answers[at]);
    },
  };
}
