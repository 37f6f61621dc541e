/** Parses a user's YAML file, and names the slips that the parser misreads or reports obscurely. */
import type * as Yaml from 'yaml';

export interface YamlProblem {
  /** Both from 1. */
  readonly line: number;
  readonly column: number;
  readonly message: string;
}

export interface YamlFile {
  readonly document: Yaml.Document;
  readonly lines: Yaml.LineCounter;
  /** Each message has its remedy. The parser's errors are mostly their consequences. */
  readonly slips: readonly YamlProblem[];
  /** The parser's other errors. */
  readonly errors: readonly Yaml.YAMLError[];
}

/** Spaces that YAML takes for letters, as in text that was copied from a web page. */
const ODD = '[\\u00a0\\u1680\\u2000-\\u200b\\u202f\\u205f\\u2060\\u3000\\ufeff]';
/** Such a space where YAML needs a real one, or at either end of a value. */
const MISPLACED_SPACE = new RegExp(`(?<=^[ \\t]*-?|:)${ODD}|${ODD}(?=#|$)`, 'm');

/** The caller passes the package `yaml`, which takes long to load. */
export function readYaml(yaml: typeof Yaml, text: string): YamlFile {
  const lines = new yaml.LineCounter();
  const options = { lineCounter: lines, prettyErrors: false, logLevel: 'error' } as const;
  const document = yaml.parseDocument(text, options);

  const slips: YamlProblem[] = [];
  const add = (offset: number, message: string): void => {
    const { line, col } = lines.linePos(offset);
    slips.push({ line: Math.max(1, line), column: Math.max(1, col), message });
  };
  yaml.visit(document, {
    Scalar(_, { type, range }) {
      const found = type === 'PLAIN' && MISPLACED_SPACE.exec(text.slice(range![0], range![1]));
      if (found) add(range![0] + found.index, describeSpace(found[0]));
    },
    Map(_, { flow, items }) {
      for (const [at, { key, value }] of flow ? items.entries() : []) {
        const before = items[at - 1]?.value;
        if (value !== null || !yaml.isScalar(key) || !yaml.isScalar(before)) continue;
        const written = text.slice(before.range![0], key.range![1]);
        if (/^-?\d+,\d\S*$/.test(written)) add(before.range![0], describeComma(written));
      }
    },
  });

  const second = document.errors.find(({ code }) => code === 'MULTIPLE_DOCS')?.pos[0];
  if (second !== undefined && !isEmpty(text.slice(second))) {
    add(
      second,
      'a second YAML document begins here, and a file may hold only one. Remove the line --- between them, or move what follows it to a file of its own',
    );
  }
  return {
    document,
    lines,
    slips,
    errors: document.errors.filter(({ code }) => code !== 'MULTIPLE_DOCS'),
  };
}

const isEmpty = (text: string): boolean =>
  text.split('\n').every((line) => /^(---|\.\.\.)?\s*(#|$)/.test(line));

function describeSpace(space: string): string {
  const code = space.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0');
  const name = space === '\u00a0' ? 'a no-break space' : 'an unusual or invisible space';
  return `this is ${name} (U+${code}), which YAML takes for a letter. Replace it with an ordinary space, or put the value in quotes if it belongs there`;
}

function describeComma(written: string): string {
  const thousands = /^-?[1-9]\d*,\d{3}(?!\d)/.test(written)
    ? `, or ${written.replace(',', '')}`
    : '';
  return `in braces, the comma in ${written} ends the value. Write ${written.replace(',', '.')}${thousands}`;
}
