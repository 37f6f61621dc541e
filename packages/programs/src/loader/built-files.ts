/** Maps the output of a project's own build, such as that of tsc or Next.js, to its sources. */
import { SourceMap, type SourceMapPayload } from 'node:module';
import { posix } from 'node:path';
import querystring from 'node:querystring';
import { outside } from '../kernel/context.ts';
import type { Image } from '../kernel/image.ts';
import { resolvePath } from './paths.ts';
import { textOf } from './resolver.ts';

const COMMENT = '//# sourceMappingURL=';
const INLINE = /^data:[^,]*;base64,/;
/** Bundlers name a source as `webpack://app/./src/a.ts` or `turbopack:///[project]/src/a.ts`. */
const BUNDLER_PREFIX = /^(?!file:)[\w-]+:\/\/(?:@[^/]+\/)?[^/]*\/(?:\[project\]\/)?/;
/** Matches the names of code that a bundler has generated. */
const GENERATED = /^(webpack\/|\[turbopack\]|external |\?|$)/;
/** Prisma copies its library into the project, with such a header. */
const GENERATED_HEADER = /^\s*\/[/*].{0,80}generated.{0,80}do not edit/i;
/** A position beyond this column is in minified code, whose line says nothing. */
const MAX_COLUMN = 500;
/** Next.js copies its output into this folder, but leaves the maps behind. */
const STANDALONE_COPY = /\/\.next\/standalone\/(?:.*\/)?\.next\//;

export class BuiltFile {
  readonly #image: Image;
  readonly #file: string;
  /** The map is read on first use, since only a finding needs it. */
  #map: { readonly entries: SourceMap; readonly folder: string } | null | undefined;
  #isGenerated = false;

  constructor(image: Image, file: string) {
    this.#image = image;
    this.#file = file;
  }

  /** Returns `FILE:LINE`, which is in this file if it has no map, or null for generated code. */
  sourceLine(line: number, column: number): string | null {
    if (this.#map === undefined) outside(() => this.#readMap());
    if (!this.#map)
      return this.#isGenerated || column > MAX_COLUMN ? null : `${this.#file}:${line}`;
    const found = this.#map.entries.findEntry(line - 1, column - 1);
    if (!('originalSource' in found) || !found.originalSource) return null;

    const source = querystring.unescape(found.originalSource);
    const name = source.replace(BUNDLER_PREFIX, '');
    if (GENERATED.test(name)) return null;
    const file =
      name === source
        ? resolvePath(this.#map.folder, name.replace(/^file:\/\//, ''))
        : posix.normalize(name);
    return `${file}:${found.originalLine + 1}`;
  }

  #readMap(): void {
    try {
      const text = textOf(this.#image.read(this.#file));
      this.#isGenerated = GENERATED_HEADER.test(text);
      const original = this.#file.replace(STANDALONE_COPY, '/.next/');
      const at = text.lastIndexOf(COMMENT);
      const url =
        at < 0 ? `${posix.basename(original)}.map` : text.slice(at + COMMENT.length).trim();
      const isInline = INLINE.test(url);
      const file = isInline
        ? original
        : resolvePath(posix.dirname(original), querystring.unescape(url));
      const bytes = isInline
        ? Buffer.from(url.replace(INLINE, ''), 'base64')
        : this.#image.read(file);
      const entries = new SourceMap(JSON.parse(textOf(bytes)) as SourceMapPayload);
      this.#map = { entries, folder: posix.dirname(file) };
    } catch {
      // The map is missing or malformed.
      this.#map = null;
    }
  }
}
