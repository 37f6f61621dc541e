/** Tells whether a `migrate` was edited, by its text and that of the declarations that it uses. */
import { createHash } from 'node:crypto';
import type { Spec } from '../../../machine/src/index.ts';

export interface MigrationCode {
  readonly hash: string;
  readonly exists: boolean;
  /** This is a guess from the comparisons in its own text. */
  readonly isForNextVersion: boolean;
}

/** esbuild starts each top-level statement in the first column, and indents what is inside it. */
const DECLARATION = /^(?:var|class|(?:async )?function\*?) ([\w$]+).*(?:\n[ \])}].*)*/gm;
/** This matches strings and properties too, so that they are not taken for variables. */
const WORD = /"(?:[^"\\\n]|\\.)*"|(?<!\.)\.[\w$]+|[\w$]+:|\d\w*|([\w$]+)/g;

export function migrationCodeOf({ migrations, version }: Spec, bundle: string): MigrationCode {
  const own = [...migrations].map(([name, migrate]) => `"${name}" ${String(migrate)}`).sort();
  const declarations = own.length === 0 ? [] : [...bundle.matchAll(DECLARATION)];
  const unused = new Map(declarations.map(([text, name]) => [name, text]));
  const texts = [...own];
  const hash = createHash('sha256');
  for (const text of texts) {
    const plain = text.replace(/^\s*\/\/.*/gm, '').replace(WORD, (word, variable?: string) => {
      if (unused.has(variable)) texts.push(unused.get(variable)!);
      unused.delete(variable);
      // esbuild numbers a variable whenever another file has one of the same name.
      return variable?.replace(/\d+$/, '') ?? word;
    });
    hash.update(plain.replace(/("(?:[^"\\\n]|\\.)*"|`[^`]*`)|\s+/g, '$1'));
  }
  const testsNext = new RegExp(
    `(?<![.\\w])(\\w+ (<|>=) ${version + 1}|(\\w+ (<=|>|[=!]==?)|case) ${version})\\b`,
  );
  return {
    hash: hash.digest('hex').slice(0, 12),
    exists: own.length > 0,
    isForNextVersion: own.some((text) => testsNext.test(text)),
  };
}
