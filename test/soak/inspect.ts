/**
 * Opens a damaged directory and compares it with what was acknowledged. Three results are allowed:
 * all data; the newest hard state and a repair that reaches as far; or a refusal with a message.
 * Anything else is a silent loss, which the return value describes.
 */
import type { Recovered } from 'seedraft/core';
import type { StoreEvents } from '../../packages/store/src/index.ts';
import { type OpenDirectory, openDirectory } from '../../packages/store/src/level/index.ts';
import { type Acknowledged, entryOf, hardStateOf } from './life.ts';

export interface Inspection {
  readonly outcome: 'intact' | 'warned' | 'repairable' | 'refused' | 'VIOLATION';
  readonly sentence: string;
}

const violation = (sentence: string): Inspection => ({ outcome: 'VIOLATION', sentence });

/** Checks a directory. With `goOn` it also reads the snapshot, writes, closes and reopens. */
export async function inspect(
  directory: string,
  acked: Acknowledged,
  goOn: boolean,
): Promise<Inspection> {
  const answers = new Answers();
  const opened = await openDirectory({
    directory,
    durability: 'default',
    events: answers,
    onFailure: (sentence) => answers.fail(sentence),
  });
  if (opened.outcome === 'refused') {
    const { code, sentence } = opened;
    const isExplained = code === 'DIRECTORY_DAMAGED' && sentence.length > 60;
    return isExplained
      ? { outcome: 'refused', sentence }
      : violation(`refused ${code}: ${sentence}`);
  }
  if (opened.outcome !== 'open') return violation(`taken for ${opened.outcome}`);

  const { core } = opened.recovered;
  const loss = lossIn(core, acked, opened.warning);
  const problem = loss ?? (goOn ? await answers.goOn(opened) : null);
  await opened.close();
  if (problem !== null) return violation(`${problem} (${opened.warning ?? 'no warning'})`);

  if (goOn) {
    const again = await inspect(directory, acked, false);
    if (again.outcome === 'VIOLATION' || again.outcome === 'refused') {
      return violation(`opened again: ${again.sentence}`);
    }
  }

  if (opened.warning === null) return { outcome: 'intact', sentence: '' };
  const outcome = core.repairUntil > 0 ? 'repairable' : 'warned';
  return { outcome, sentence: opened.warning };
}

/**
 * Describes acknowledged data that is neither present nor reported missing. Returns null if there
 * is none.
 */
function lossIn(core: Recovered, acked: Acknowledged, warning: string | null): string | null {
  const { hardState, entries, snapshot, repairUntil } = core;
  const proven = hardStateOf(acked.index);
  const isOlder = hardState.term < proven.term;
  const hasOtherVote = hardState.term === proven.term && hardState.votedFor !== proven.votedFor;
  if (isOlder || hasOtherVote) {
    return `hard state ${JSON.stringify(hardState)}, answered for ${JSON.stringify(proven)}`;
  }
  for (const entry of entries) {
    const { data, term } = entryOf(entry.index);
    const isSame = entry.term === term && Buffer.compare(entry.data, data) === 0;
    if (!isSame) return `entry ${entry.index} is not what was written`;
  }
  const base = snapshot?.lastIncludedIndex ?? 0;
  const first = entries[0]?.index ?? base + 1;
  const last = Math.max(entries.at(-1)?.index ?? 0, base);
  const isWhole = last >= acked.index && base >= acked.sealed && first <= base + 1;
  if (isWhole) return null;
  if (warning !== null && repairUntil >= acked.index) return null;
  // A log from index 1 on needs no snapshot.
  if (warning !== null && first === 1 && last >= acked.index) return null;
  return `known from ${first} to ${last}, snapshot ${base}, repair to ${repairUntil}; acknowledged ${acked.index}, snapshot ${acked.sealed}`;
}

/** Collects a store's events while a caller waits for one answer. */
class Answers implements StoreEvents {
  #answer: (problem: string | null) => void = () => {};

  /** Reads the current snapshot and writes one more group. Returns what went wrong, or null. */
  async goOn(opened: OpenDirectory): Promise<string | null> {
    const { core } = opened.recovered;
    const { snapshot } = core;
    if (snapshot !== null) {
      const read = await this.#ask(() => opened.store.readSnapshot(snapshot.id, 0, snapshot.size));
      if (read !== null) return read;
    }
    const last = Math.max(core.entries.at(-1)?.index ?? 0, snapshot?.lastIncludedIndex ?? 0);
    const hardState = { term: core.hardState.term + 1000, votedFor: 1 };
    const write = { seq: 1, hardState, truncateFrom: 0, entries: [], snapshot: null };
    const next = core.repairUntil > 0 ? write : { ...write, entries: [entryOf(last + 1)] };
    return this.#ask(() => opened.store.persist(next));
  }

  fail(sentence: string): void {
    this.#answer(sentence);
  }

  #ask(call: () => void): Promise<string | null> {
    return new Promise((resolve) => {
      this.#answer = resolve;
      call();
    });
  }

  durable(): void {}
  snapshotWritten(): void {}
  snapshotSealed(): void {}
  persisted(): void {
    this.#answer(null);
  }
  snapshotRead(): void {
    this.#answer(null);
  }
  persistFailed(seq: number, code: string): void {
    this.#answer(`persist ${seq}: ${code}`);
  }
  snapshotFailed(id: string, code: string): void {
    this.#answer(`snapshot ${id}: ${code}`);
  }
  bootstrapWritten(): void {}
  bootstrapFailed(code: string): void {
    this.#answer(`bootstrap: ${code}`);
  }
}
