/**
 * Copies the committed log from the members while they run, before they compact it. It tells when a
 * command took effect: a repeated one is answered at a later index, and no answer has the time.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { SeedraftError } from '../../client/src/index.ts';
import { encode } from '../../codec/src/index.ts';
import type { Entry } from '../../core/src/index.ts';
import { describeCommand } from '../../replica/src/index.ts';
import { tryConnect } from './clients/native.ts';
import type { ChaosCluster } from './cluster.ts';

const POLL_MS = 250;
const CALL_TIMEOUT_MS = 1000;

export class CommittedLog {
  /** The index of the next entry to copy. */
  next = 1;
  hasGaps = false;
  /** The commands without their repetitions, by index, each as a text that identifies its value. */
  readonly commands = new Map<number, string>();
  readonly entries: Entry[] = [];
  readonly #times = new Map<number, number>();
  readonly #firstIndexes = new Map<number, number>();
  readonly #bySequence = new Map<string, number>();
  #time = 0;

  /** With tables, only the rows before an entry tell its `effect`. */
  add(entry: Entry, effect?: { readonly date: number; readonly hasRun: boolean }): void {
    const { index } = entry;
    this.entries.push(entry);
    this.hasGaps ||= index !== this.next;
    this.next = index + 1;
    const command = describeCommand(entry);
    this.#time = effect?.date ?? Math.max(this.#time, command?.time ?? 0);
    this.#times.set(index, this.#time);
    if (command?.kind !== 'command') return;

    const sequence = `${command.sessionId}/${command.sequence}`;
    if (effect?.hasRun === false && !this.#bySequence.has(sequence)) return;
    const first = this.#bySequence.get(sequence) ?? index;
    this.#bySequence.set(sequence, first);
    this.#firstIndexes.set(index, first);
    if (first === index) this.commands.set(index, identify(command.body));
  }

  /** Where the command that was answered at this index took effect. */
  firstIndexOf(index: number): number {
    return this.#firstIndexes.get(index) ?? index;
  }

  /** The cluster time or the date once the entry is applied, or 0 in a gap. */
  timeAt(index: number): number {
    return this.#times.get(index) ?? 0;
  }

  async follow(cluster: ChaosCluster, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.catchUp(cluster);
      await sleep(POLL_MS, undefined, { signal }).catch(() => {});
    }
  }

  /** Copies from the member that has the earliest missing entry. Gives up if that one fails. */
  async catchUp(cluster: ChaosCluster): Promise<void> {
    const [source] = cluster.members
      .flatMap(({ status, local, lastStatus }) =>
        status === 'up' && lastStatus !== null && lastStatus.commitIndex >= this.next
          ? [
              {
                address: local.client,
                from: Math.max(this.next, lastStatus.firstIndex),
                to: lastStatus.commitIndex,
              },
            ]
          : [],
      )
      .sort((a, b) => a.from - b.from || b.to - a.to);
    const client = source && (await tryConnect([source.address], CALL_TIMEOUT_MS));
    if (!source || !client) return;

    try {
      while (this.next <= source.to) {
        const entries = await client.entries(
          { from: this.next, to: source.to },
          { address: source.address },
        );
        if (entries.length === 0) return;
        for (const entry of entries) this.add(entry);
      }
    } catch (error) {
      if (!(error instanceof SeedraftError)) throw error;
    } finally {
      await client.close({ within: 0 });
    }
  }
}

/** A text that is equal for equal commands or queries. */
export function identify(request: unknown): string {
  return Buffer.from(encode(request)).toString('base64');
}
