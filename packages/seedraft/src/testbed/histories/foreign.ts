/** Files that people take for a history, by what is in them, and what helps. */

const FORMATS: readonly (readonly [sign: RegExp, sentence: string])[] = [
  [
    /^\S+[ \t]+:(invoke|ok|fail|info)[ \t]+:\S+[ \t]/m,
    "This looks like Jepsen's history.txt; give history.edn, which lies beside it.",
  ],
  [
    /^.*\b(INFO|WARN|ERROR)\b.*(jepsen|knossos|:invoke)/m,
    "This looks like Jepsen's jepsen.log; give history.edn, which lies beside it.",
  ],
  [
    /^\s*\{[^}]*:valid\?/,
    "This looks like Jepsen's results.edn; give history.edn, which lies beside it.",
  ],
  [/^\s*<(!doctype|html|svg)/i, 'This is a web page; give the history that it was made from.'],
  [
    /^"?\w+"?([,;\t]"?\w+"?){2,}\s*$/m,
    'This looks like a table (CSV); write each row as a JSON object, such as {"process":0,"type":"invoke","f":"read","value":null}.',
  ],
];

/** A sentence, or null if the text is of none of them. */
export function foreignFormat(text: string): string | null {
  const begin = text.slice(0, 16_384);
  return FORMATS.find(([sign]) => sign.test(begin))?.[1] ?? null;
}
