/** Recognizes files that are often mistaken for a history, to suggest the right one. */

const FORMATS: readonly (readonly [pattern: RegExp, advice: string])[] = [
  [
    /^\S+[ \t]+:(invoke|ok|fail|info)[ \t]+:\S+[ \t]/m,
    "This looks like Jepsen's history.txt; give history.edn, which is in the same folder.",
  ],
  [
    /^.*\b(INFO|WARN|ERROR)\b.*(jepsen|knossos|:invoke)/m,
    "This looks like Jepsen's jepsen.log; give history.edn, which is in the same folder.",
  ],
  [
    /^\s*\{[^}]*:valid\?/,
    "This looks like Jepsen's results.edn; give history.edn, which is in the same folder.",
  ],
  [/^\s*<(!doctype|html|svg)/i, 'This is a web page; give the history that it was made from.'],
  [
    /^"?\w+"?([,;\t]"?\w+"?){2,}\s*$/m,
    'This looks like a table (CSV); write each row as a JSON object, such as {"process":0,"type":"invoke","f":"read","value":null}.',
  ],
];

/** Returns advice if the text has one of these formats, otherwise null. */
export function foreignFormat(text: string): string | null {
  const begin = text.slice(0, 16_384);
  return FORMATS.find(([pattern]) => pattern.test(begin))?.[1] ?? null;
}
