/** Removes from a bundle the places where a package manager has put its packages. */

/** esbuild names the function that wraps a CommonJS or lazily imported module by its path. */
const WRAPPER = /(__(?:commonJS|esm)\d*\(\{\s*(?:async ?)?")([^"]+)/g;
const FILE_COMMENT = /^\/\/ .*\/(?=node_modules\/)/gm;
const INLINE_MAP = /(?<=\n\/\/# sourceMappingURL=data:application\/json;base64,)\S+(?=\s*$)/;

export const fromPackage = (file: string): string => file.replace(/^.*\/(?=node_modules\/)/, '');

/** This suffices for a bundle without whitespace and source map. */
export const withPortableNames = (text: string): string =>
  text.replaceAll(WRAPPER, (_, start: string, file: string) => start + fromPackage(file));

/** An offset between two tokens of a bundle, and how many characters were removed after it. */
export type Cut = readonly [offset: number, length: number];

/** Tells where `withPortableNames` shortens a bundle. */
export const cutsIn = (text: string): Cut[] =>
  Array.from(text.matchAll(WRAPPER), ({ 2: file, index }) => [
    index,
    file!.length - fromPackage(file!).length,
  ]);

/** The bundle must have its line breaks, or shorter names would shift the columns of its map. */
export function portableBundle(text: string): string {
  return withPortableNames(text)
    .replaceAll(FILE_COMMENT, '// ')
    .replace(INLINE_MAP, (encoded) => {
      const map = JSON.parse(Buffer.from(encoded, 'base64').toString()) as { sources: string[] };
      map.sources = map.sources.map(fromPackage);
      return Buffer.from(JSON.stringify(map)).toString('base64');
    });
}
