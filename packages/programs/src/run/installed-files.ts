/**
 * The files that an operator puts on a machine: before its first start, and again when there are
 * newer ones, such as renewed certificates.
 */
import { posix } from 'node:path';
import type { Files } from '../define.ts';

/**
 * Files of the project, and those in its folders, by the path in the config and the path below it
 * (`''`: the file itself), in base64.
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

  /** Those of the next version, by their path on the machine. Empty: it has the newest. */
  next(): ReadonlyMap<string, Uint8Array> {
    const found = new Map<string, Uint8Array>();
    for (const [place, sources] of Object.entries(this.#files)) {
      const source = [sources].flat()[this.#version];
      if (source === undefined) continue;
      for (const [below, text] of Object.entries(this.#copies[source]!)) {
        found.set(posix.join(place, below), Buffer.from(text, 'base64'));
      }
    }
    this.#version += 1;
    return found;
  }
}
