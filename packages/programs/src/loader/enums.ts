/**
 * Finds enum members that esbuild has compiled to `undefined` (its issue 3868). It cannot count on
 * from a value that names a constant or an import, and does not warn. Such code is refused, not
 * repaired, since other values would silently change the meaning of stored rows and of old logs.
 */

const UNDEFINED_MEMBER = /^ *([^\s[]+)\[\1\[(["'`].*["'`])\] = void 0\] = \2;$/m;
/** esbuild begins the code of each file in a bundle with a comment that names it. */
const FILE_COMMENT = /^\/\/ (.+\.(?:[cm]?[jt]sx?|json))$/im;

/** Describes the first such member in the output for one TypeScript file, or returns null. */
export function enumFault(code: string): string | null {
  const member = UNDEFINED_MEMBER.exec(code)?.[2];
  if (member === undefined) return null;
  return `the enum member ${member} would be undefined, since esbuild cannot compute the value before it. Give it a value, and each later member that has none, as in \`B = A + 1\`.`;
}

/** Like `enumFault`, for a bundle that has its line breaks. Files of JavaScript run as they are. */
export function enumFaultInBundle(text: string): { file: string; fault: string } | null {
  const parts = text.split(FILE_COMMENT);
  for (let at = 1; at < parts.length; at += 2) {
    const file = parts[at]!;
    const fault = /\.[cm]?tsx?$/i.test(file) ? enumFault(parts[at + 1]!) : null;
    if (fault !== null) return { file, fault };
  }
  return null;
}
