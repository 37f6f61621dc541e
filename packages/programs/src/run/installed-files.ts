/**
 * Files that an operator installs on a machine before its first start, and later replaces with
 * newer versions, such as renewed certificates.
 */
import { posix } from 'node:path';
import type { Files } from '../define.ts';

/**
 * The contents of project files in base64, keyed first by the path in the config and then by the
 * relative path inside that folder. The second key is empty if the config names a single file.
 */
export type Copies = Readonly<Record<string, Readonly<Record<string, string>>>>;

export class InstalledFiles {
  readonly #files: Files;
  readonly #copies: Copies;
  #version = 0;

  constructor(files: Files, copies: Copies) {
    this.#files = files;
    this.#copies = copies;
  }

  /**
   * Returns the next version's files by their path on the machine, or none if no version is left.
   */
  next(): ReadonlyMap<string, Uint8Array> {
    const found = new Map<string, Uint8Array>();
    for (const [target, sources] of Object.entries(this.#files)) {
      const source = [sources].flat()[this.#version];
      if (source === undefined) continue;
      for (const [relative, text] of Object.entries(this.#copies[source]!)) {
        found.set(posix.join(target, relative), Buffer.from(text, 'base64'));
      }
    }
    this.#version += 1;
    return found;
  }
}
