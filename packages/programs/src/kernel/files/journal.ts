/**
 * The changes of names that are not durable yet. As POSIX allows, the name of a file needs a sync
 * of its own folder. A change of a folder becomes durable with any sync, as on ext4.
 */
import type { Inode } from './inode.ts';

export interface Edit {
  readonly folder: Inode;
  readonly name: string;
  readonly before: Inode | null;
}

/** Survives a power loss completely or not at all. A rename has two edits. */
interface Change {
  readonly subject: Inode;
  readonly edits: readonly Edit[];
}

export class Journal {
  #changes: Change[] = [];
  #hasFolders = false;

  get length(): number {
    return this.#changes.length;
  }

  add(subject: Inode, edits: readonly Edit[]): void {
    this.#changes.push({ subject, edits });
    this.#hasFolders ||= subject.kind === 'folder';
  }

  /** Commits what a sync of `synced` makes durable, and the earlier changes that this builds on. */
  commit(synced: Inode): void {
    if (synced.kind !== 'folder' && !this.#hasFolders) return;
    const needed = new Set<Inode | string>();
    const left: Change[] = [];

    for (const change of this.#changes.reverse()) {
      const { subject, edits } = change;
      const keys = [subject, ...edits.map(({ folder, name }) => `${folder.number}/${name}`)];
      const isOfFolder = subject.kind === 'folder';
      const isDue = isOfFolder || edits.some(({ folder }) => folder === synced);
      if (!isDue && !keys.some((key) => needed.has(key))) {
        left.push(change);
        continue;
      }
      // Moving or removing a folder builds on all that happened below it.
      if (isOfFolder && edits[0]!.before !== null) break;
      for (const key of keys) needed.add(key);
      for (const { before } of edits) if (before !== null) needed.add(before);
    }

    this.#changes = left.reverse();
    this.#hasFolders = false;
  }

  /** A power loss: undoes all but the first `kept` changes. */
  crash(kept: number): void {
    const lost = this.#changes.slice(kept).flatMap(({ edits }) => edits);
    for (const { folder, name, before } of lost.reverse()) folder.put(name, before);
    this.#changes = [];
    this.#hasFolders = false;
  }
}
