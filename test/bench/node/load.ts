/**
 * The protocol of the load generators: commands and answers are JSON lines on standard input and
 * output. `seedraft-load.ts`, `etcd-load/main.go` and `zookeeper-load/Load.java` implement it
 * alike, each in its own process.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';

/**
 * `lone puts` applies only to seedraft's client, which otherwise batches concurrent puts into one
 * request and one entry. For `unshared puts`, each caller has a client of its own.
 */
export const OPERATIONS = [
  'puts',
  'lone puts',
  'unshared puts',
  'gets',
  'mixed95',
  'mixed50',
] as const;
export type Operation = (typeof OPERATIONS)[number];

/**
 * How the leader fails. After SIGKILL its host refuses connections, which tells the others at once.
 * After SIGSTOP its connections stay open and silent, like those of a host that has vanished.
 */
export type FailureSignal = 'SIGKILL' | 'SIGSTOP';

/** Endpoints are client addresses of members. */
export type Order = {
  readonly endpoints: readonly string[];
  readonly keys: number;
  /** Size of a value. */
  readonly bytes: number;
} & (
  | { readonly do: 'leader' }
  /** `from`: the first key without a value. */
  | { readonly do: 'fill'; readonly from: number }
  | {
      /** Only seedraft's load generator knows `scans`. */
      readonly do: Operation | 'scans';
      /** Closed loops. */
      readonly clients: number;
      /** The number of connections that the loops share. */
      readonly connections: number;
      /**
       * For a mixed load: the share of the operations that are gets. Its keys are drawn unevenly.
       */
      readonly readShare?: number;
      readonly warmMs: number;
      readonly measureMs: number;
    }
  /** Sends `signal` to the leader's process `pid`. */
  | { readonly do: 'failover'; readonly pid: number; readonly signal: FailureSignal }
);

/** Of the time that counts, without the warm-up. Durations in milliseconds. */
export interface Throughput {
  readonly perSecond: number;
  readonly p50: number;
  readonly p99: number;
  /** CPU of the load generator, in cores. */
  readonly cores: number;
  readonly failed: number;
}

export interface Outage {
  /** From the signal to the first success of a write that began after it. */
  readonly milliseconds: number;
}

/** A load generator, which takes one command at a time. */
export class Load {
  readonly #child: ChildProcess;
  readonly #answers: AsyncIterator<string>;

  constructor(command: string, args: readonly string[]) {
    this.#child = spawn(command, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    const lines = createInterface({ input: this.#child.stdout! });
    this.#answers = lines[Symbol.asyncIterator]();
  }

  async ask<T>(order: Order, onEvent: (event: 'begin' | 'end') => void = () => {}): Promise<T> {
    this.#child.stdin!.write(`${JSON.stringify(order)}\n`);
    for (;;) {
      const line = await this.#answers.next();
      if (line.done === true) throw new Error('a load generator exited unexpectedly');
      const answer = JSON.parse(line.value) as T & { event?: 'begin' | 'end' };
      if (answer.event === undefined) return answer;
      onEvent(answer.event);
    }
  }

  /** It exits when its input ends. */
  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.#child.once('close', resolve));
    this.#child.stdin!.end();
    await closed;
  }
}
