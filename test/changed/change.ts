/** Reads from git what `npm run test:changed` needs to know about a change. */
import { commonAncestor, gitIn } from '../coverage/change.ts';

export interface Change {
  /** The paths of all files that were added, edited or removed. */
  readonly files: readonly string[];
  /** Runs of words that the change takes out of the source's messages. */
  readonly lostPhrases: readonly string[];
  /** The files of each earlier commit. */
  readonly history: readonly (readonly string[])[];
}

const HISTORY_COMMITS = 1_000;
/** Fewer words in a row are quoted by too many tests, and more by too few. */
const PHRASE_WORDS = 4;

const linesOf = (text: string): string[] => text.match(/.+/g) ?? [];

/** Returns each run of words in the lines of a diff that begin with `sign`, apart from comments. */
function phrasesIn(diff: string, sign: '+' | '-'): Set<string> {
  const runs = linesOf(diff)
    .filter((line) => line.startsWith(sign) && /['"`]/.test(line) && !/^.\s*(\/[/*]|\*)/.test(line))
    .flatMap((line) => line.match(/[a-z]+(?: [a-z]+)+/gi) ?? []);
  return new Set(
    runs.flatMap((run) => {
      const words = run.split(' ');
      return words
        .slice(PHRASE_WORDS - 1)
        .map((_, at) => words.slice(at, at + PHRASE_WORDS).join(' '));
    }),
  );
}

/** Compares the working tree, new files included, with its common ancestor with `revision`. */
export function readChange(root: string, revision: string): Change {
  const git = gitIn(root);
  const base = commonAncestor(root, revision);
  const diff = (...args: string[]): string =>
    git('diff', '--no-color', '--no-ext-diff', '--no-renames', ...args);
  const source = diff('-U0', base, '--', 'packages/*/src/*', 'sim/src/*');
  const log = git(
    'log',
    `-${HISTORY_COMMITS}`,
    '--name-only',
    '--no-renames',
    '--format=%x00',
    base,
  );
  return {
    files:
      (diff('--name-only', '-z', base) + git('ls-files', '-z', '-o', '--exclude-standard')).match(
        /[^\0]+/g,
      ) ?? [],
    lostPhrases: [...phrasesIn(source, '-').difference(phrasesIn(source, '+'))],
    history: log.split('\0').map(linesOf),
  };
}
