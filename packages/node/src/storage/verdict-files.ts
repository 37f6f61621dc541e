/**
 * Remembers across restarts that a member's state is wrong. Each verdict is an empty file
 * `state-VERDICT-OWNER`. The name holds all the information, so the file is never incomplete.
 */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import { hash64, hexOf } from '../../../codec/src/index.ts';
import type { Verdict, VerdictStore } from '../../../replica/src/index.ts';
import { DurableFiles } from '../../../store/src/level/index.ts';

const VERDICTS: readonly Verdict[] = ['corrupt', 'disputed', 'accepted'];

/** A file is the order to accept a state, so that it also reaches a member without a client port. */
export const acceptFileIn = (directory: string): string => path.resolve(directory, 'accept-state');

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

  takeAcceptOrder(): boolean {
    const file = acceptFileIn(this.#directory);
    try {
      if (!existsSync(file)) return false;
      rmSync(file);
      return true;
    } catch {
      // An order that cannot be deleted would be carried out again at every later verdict.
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
