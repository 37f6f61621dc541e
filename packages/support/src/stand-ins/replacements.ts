/** Replaces credentials in a text, in each way in which a project may repeat one. */
import { createHash, createHmac } from 'node:crypto';
import path from 'node:path';
import { unescape as percentDecoded } from 'node:querystring';
import { jsonEscaped, type Secret } from '../secrets/spellings.ts';
import { withSlashes } from '../shell.ts';
import { credentialsIn, isDistinct, mustStay, standInFor } from './credentials.ts';

/** A project may store the hash of an API key. Each gives one character for each byte. */
const SPELLINGS: readonly ((value: string) => string)[] = [
  ...[(value: string) => value, jsonEscaped, encodeURIComponent].map(
    (spell) => (value: string) => Buffer.from(spell(value)).toString('latin1'),
  ),
  (value) => Buffer.from(value, 'utf16le').toString('latin1'),
  ...(['base64', 'base64url', 'hex'] as const).flatMap((encoding) => [
    (value: string) => Buffer.from(value).toString(encoding),
    ...['md5', 'sha1', 'sha256', 'sha512'].map(
      (hash) => (value: string) => createHash(hash).update(value).digest(encoding),
    ),
  ]),
];

const JWT = /\b(eyJ[\w-]+\.[\w-]+)\.([\w-]{43,86})/g;
const HASH_OF_SIGNATURE: Readonly<Record<number, string>> = {
  43: 'sha256',
  64: 'sha384',
  86: 'sha512',
};

/** A short value may be a part of something else by chance. */
const patternOf = (spelling: string): string =>
  spelling.length >= 20
    ? RegExp.escape(spelling)
    : `(?<![A-Za-z\\d](?<!\\\\[nrt]))${RegExp.escape(spelling)}(?![A-Za-z\\d])`;

export class Replacements {
  /** The stand-ins, under the names of their variables. */
  readonly standIns: Secret[] = [];
  readonly #byValue = new Map<string, string>();
  readonly #bySpelling = new Map<string, string>();
  readonly #seen = new Set<Secret>();
  #pattern: RegExp | null = null;

  /** A value keeps its stand-in when further variables are added. `root` must stay as it is. */
  add(variables: readonly Secret[], root: string): void {
    const fresh = variables.filter((one) => !this.#seen.has(one));
    if (fresh.length === 0) return;
    const staying = variables.filter((one) => mustStay(one, variables)).map(({ value }) => value);
    for (const variable of fresh) {
      this.#seen.add(variable);
      if (staying.includes(variable.value)) continue;
      // Other files must not change a stand-in, since they differ between checkouts. And CI may
      // have a variable in its environment that a developer has in `.env`.
      const file = withSlashes(path.relative(root, variable.file ?? path.join(root, '.env')));
      for (const [at, { name, value: written }] of credentialsIn(variable).entries()) {
        const value = variable.value.includes('://') ? percentDecoded(written) : written;
        if (!isDistinct({ name, value }) || staying.includes(value) || root.includes(value))
          continue;
        if (!this.standIns.some((one) => one.value === value))
          this.#addOne({ name, value }, written, `${file} ${name} ${at}`);
      }
    }
    const spellings = [...this.#bySpelling.keys()].sort((one, other) => other.length - one.length);
    if (spellings.length > 0) this.#pattern = new RegExp(spellings.map(patternOf).join('|'), 'g');
  }

  #addOne({ name, value }: Secret, written: string, label: string): void {
    if (!this.#byValue.has(value)) {
      const standIn = standInFor(value, label);
      this.#byValue.set(value, standIn);
      this.standIns.push({ name, value: standIn });
      for (const spell of SPELLINGS) this.#bySpelling.getOrInsert(spell(value), spell(standIn));
    }
    if (written !== value)
      this.#bySpelling.getOrInsert(written, encodeURIComponent(this.#byValue.get(value)!));
  }

  /** `text` has one character for each byte. */
  apply(text: string): string {
    if (this.#pattern === null) return text;
    return text
      .replace(JWT, (whole, body, signature) => this.#signedAnew(body, signature) ?? whole)
      .replace(this.#pattern, (found) => this.#bySpelling.get(found)!);
  }

  /** A token that a credential has signed gets the signature of its stand-in. */
  #signedAnew(body: string, signature: string): string | undefined {
    const hash = HASH_OF_SIGNATURE[signature.length];
    const signed = (key: string): string => createHmac(hash!, key).update(body).digest('base64url');
    const found = hash && this.#byValue.entries().find(([value]) => signed(value) === signature);
    if (!found) return undefined;
    const token = `${body}.${signed(found[1])}`;
    if (!this.standIns.some(({ value }) => value === token))
      this.standIns.push({ name: 'JWT', value: token });
    return token;
  }
}
