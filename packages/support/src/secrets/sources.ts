/** Decides which files and which variables of the environment hold secrets. */
import path from 'node:path';
import { parseEnvFile } from '../env-file.ts';
import { isToken, MIN_LENGTH } from './masks.ts';
import { CREDENTIAL_WORD, isCredentialName, passwordsIn, type Secret } from './spellings.ts';

const ENV_FILE = /^\.env([._-].*|rc)?$|\.env$|^\.dev\.vars(\..*)?$/i;
/** Such a file is committed, and shows which variables to set. */
const EXAMPLE = /(^|[._-])(example|sample|template|dist)([._-]|$)/i;
const LOGIN_FILE = /^\.(npmrc|netrc|pgpass)$|\.(p12|pfx)$/i;
/** In JSON, as in the key of a service account, the line breaks are escaped. */
const PRIVATE_KEY = /PRIVATE KEY-----((?:[\w\s+/=:,\\]|-(?!-)){60,})-----END /g;
/** Fits `SECRET_KEY_BASE`, and `TOKEN_URL` too, so the value decides. */
const MAYBE_CREDENTIAL_NAME = new RegExp(`${CREDENTIAL_WORD}_`, 'i');

export function isEnvFile(file: string): boolean {
  const name = path.basename(file);
  return ENV_FILE.test(name) && !EXAMPLE.test(name);
}

export const isLoginFile = (file: string): boolean => LOGIN_FILE.test(path.basename(file));

/** The value that a shell or dotenv-expand makes of `$NAME`, `${NAME}` and `\$`. */
const expanded = (value: string, values: ReadonlyMap<string, string>): string =>
  value.replace(/\\\$|\$\{(\w+)[^}]*\}|\$(\w+)/g, (_, inBraces?: string, name = inBraces) =>
    name === undefined ? '$' : (values.get(name) ?? process.env[name] ?? ''),
  );

/** Parsers disagree about a line that is no plain assignment, so all after its name counts. */
export function variablesIn(file: string, bytes: Uint8Array): Secret[] {
  // A program may read the file as UTF-16, which is ASCII once its mark and its zeros are gone.
  const text = new TextDecoder().decode(bytes).replace(/^\uFFFD+|\0/g, '');
  const { entries, invalid } = parseEnvFile(text);
  const values = new Map(entries.map(([name, value]) => [name, value]));
  return [
    ...entries.map(([name, value]) => ({ name, value })),
    ...entries.map(([name, value]) => ({ name, value: expanded(value, values) })),
    // For a shell and for Docker, a `#` within a word begins no comment.
    ...entries.flatMap(([name, , written]) => {
      const [value] = /^[^\s'"`#]+#\S+/.exec(written) ?? [];
      return value === undefined ? [] : { name, value };
    }),
    ...invalid.map(({ line, text }) => ({
      name: `${path.basename(file)}:${line}`,
      value: text.replace(/^[^=]*?(=|: )[\s'"]*|[\s'",]*$/g, ''),
    })),
  ];
}

export function privateKeysIn(file: string, bytes: Buffer): Secret[] {
  if (!bytes.includes('PRIVATE KEY-----')) return [];
  const name = path.basename(file);
  return [...bytes.toString().matchAll(PRIVATE_KEY)].map(([, key]) => ({
    name,
    value: key!.replaceAll('\\n', '\n').trim(),
  }));
}

/** Returns the variables whose names promise a secret, and the passwords in URLs. */
export function credentialsAmong(variables: readonly Secret[]): Secret[] {
  return variables.flatMap(({ name, value }) => {
    // Some of these variables name the file that has the secret.
    if (isCredentialName(name) && !/^[./].*\.\w{2,4}$/.test(value)) return { name, value };
    if (MAYBE_CREDENTIAL_NAME.test(name) && isToken(value)) return { name, value };
    const passwords = passwordsIn(value);
    // A short password can be recognised only within the whole value.
    return passwords.map((one) => ({ name, value: one.length < MIN_LENGTH ? value : one }));
  });
}

/** Whether a variable holds a plain name, as `SERVICE_NAME=order-service` does. */
export const isSetting = ({ name, value }: Secret): boolean =>
  /^[A-Z]?[a-z]{1,19}([-_.]([a-z]{1,19}|v?\d{1,2})){0,2}$/.test(value) &&
  !isCredentialName(name) &&
  !MAYBE_CREDENTIAL_NAME.test(name);

export const credentialsOfEnvironment = (): Secret[] =>
  credentialsAmong(Object.entries(process.env).map(([name, value = '']) => ({ name, value })));
