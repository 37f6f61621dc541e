/** Reads the file of `--tokens-file`. No message quotes a line, since any word may be a secret. */
import { type ClientRole, type ClientToken, flawOfToken } from '../../../node/src/index.ts';
import { readText } from '../../../support/src/index.ts';
import { ROLES } from './setting-kinds.ts';

export interface TokensFile {
  /** The tokens of the valid lines. */
  readonly tokens: readonly ClientToken[];
  /** A sentence for each other line, or for a file without any. */
  readonly flaws: readonly string[];
}

const ROLE_AND_REST = new RegExp(`^(${ROLES.join('|')})(?:\\s*[:=,]\\s+|[:=,]|\\s+|$)(.*)$`, 'is');
const COMMENT = /(^|\s)#.*/s;
/** A token in straight or typographic quotes, and possibly a comment. */
const QUOTED = /^(?:"(.*?)"|'(.*?)'|[“„](.*?)[”“]|‘(.*?)’)\s*(?:#.*)?$/s;
const LONE_QUOTE = /^["'“„‘]|["'”’]$/;
const FORM = `a role (${ROLES.join(', ')}), a space and a token`;

/** Throws UsageError only if the file cannot be read. */
export function readTokensFile(file: string): TokensFile {
  const lines = readText(file, { name: `--tokens-file ${file}` }).split(/\r\n?|\n/);
  const entries = lines.map(readLine);

  const tokens: ClientToken[] = [];
  const flaws: string[] = [];
  const refuse = (at: number, flaw: string) => flaws.push(`${file}, line ${at + 1}: ${flaw}.`);
  const linesOfToken = Map.groupBy(entries.keys(), (at) => Object(entries[at]).token);
  for (const [at, entry] of entries.entries()) {
    if (entry === null) continue;
    if (typeof entry === 'string') {
      refuse(at, entry);
      continue;
    }
    const rival = linesOfToken
      .get(entry.token)!
      .find((other) => (entries[other] as ClientToken).role !== entry.role);
    if (rival === undefined) tokens.push(entry);
    else refuse(at, `line ${rival + 1} gives the same token another role. Keep one of the two`);
  }
  if (tokens.length + flaws.length === 0)
    flaws.push(`${file} holds no token: add a line with ${FORM}.`);
  return { tokens, flaws };
}

/** Returns the line's token, or what is wrong with it. Null is an empty line or a comment. */
function readLine(written: string): ClientToken | string | null {
  const line = written.trim();
  if (line === '' || line.startsWith('#')) return null;
  const [, role, rest = ''] = ROLE_AND_REST.exec(line) ?? [];
  if (role === undefined) return `it does not begin with a role. Write ${FORM}, or # and a comment`;

  const quoted = QUOTED.exec(rest)?.slice(1).join('');
  const token = quoted ?? rest.replace(COMMENT, '').trim();
  if (token === '')
    return 'the role has no token (# begins a comment). Add a token, or remove the line';
  if (LONE_QUOTE.test(token)) return 'the quotes around the token do not match. Remove them';
  const flaw = flawOfToken(token);
  if (flaw === null) return { token, role: role.toLowerCase() as ClientRole };
  return `the token ${flaw}${flaw.includes('white space') ? ', and put # before a comment' : ''}`;
}
