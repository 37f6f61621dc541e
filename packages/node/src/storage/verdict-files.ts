/**
 * Remembers across restarts that a member's state is wrong. Each verdict is an empty file
 * `state-VERDICT-OWNER`. The name holds all the information, so the file is never incomplete.
 */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { hash64, hexOf } from '../../../codec/src/index.ts';
import type { Verdict, VerdictStore } from '../../../replica/src/index.ts';
import { DurableFiles } from '../../../store/src/level/index.ts';

const VERDICTS: readonly Verdict[] = ['corrupt', 'disputed', 'accepted'];

export class VerdictFiles implements VerdictStore {
  readonly kept: readonly Verdict[];
  readonly #directory: string;
  /** A forced configuration makes another cluster of a directory, which the verdicts do not bind. */
  readonly #owner: string;

  constructor(
    directory: string,
    { clusterId, incarnation }: { readonly clusterId: string; readonly incarnation: string },
  ) {
    this.#directory = directory;
    this.#owner = hexOf(hash64(`${clusterId} ${incarnation}`).lo);
    this.kept = this.#read();
  }

  keep(verdicts: readonly Verdict[]): boolean {
    const files = new DurableFiles();
    const fileOf = (verdict: Verdict): string => path.join(this.#directory, this.#nameOf(verdict));
    try {
      for (const verdict of verdicts) files.write(fileOf(verdict), new Uint8Array(0));
      files.syncDirectory(this.#directory);
      for (const verdict of this.#read())
        if (!verdicts.includes(verdict)) files.remove(fileOf(verdict));
      files.syncDirectory(this.#directory);
      return true;
    } catch {
      // A full or failing disk is reported elsewhere.
      return false;
    }
  }

  #read(): Verdict[] {
    const names = readdirSync(this.#directory);
    return VERDICTS.filter((verdict) => names.includes(this.#nameOf(verdict)));
  }

  #nameOf(verdict: Verdict): string {
    return `state-${verdict}-${this.#owner}`;
  }
}
