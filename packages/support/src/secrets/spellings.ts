/** Lists the ways in which programs send and print a secret. */
import { unescape as percentDecoded } from 'node:querystring';
import { MIN_LENGTH, MIN_PASSWORD_LENGTH, type Spelling } from './masks.ts';

export interface Secret {
  /** The variable, or else the file, that a mask names. */
  readonly name: string;
  readonly value: string;
  /** The variable's `.env`. */
  readonly file?: string;
}

/** `URL` refuses the several hosts of a database's URL, and changes how a password is written. */
const URL_PARTS = /^[a-z][a-z\d+.:-]*:\/\/(?:([^:/@]*)(?::(.*))?@)?[^/?#]*(.*)$/is;

const WORDS_OR_NUMBER = /^([A-Z]?[a-z_. -]+|[A-Z_]+|\d+)$/;

export const CREDENTIAL_WORD =
  '(SECRET|TOKEN|PASS(WORD|WD|PHRASE)?|(^|_|API)KEY|CREDENTIALS|_DSN|_PWD?)';
const CREDENTIAL_NAME = new RegExp(`${CREDENTIAL_WORD}$`, 'i');

export const isCredentialName = (name: string): boolean => CREDENTIAL_NAME.test(name);

/** A field of a connection string or of JSON. */
const SECRET_FIELD = /(?:password|pwd|secret|key|token)"? ?[=:] ?"?([^;,&"]+)/gi;

/** The password of a URL as it is written there, and the secret fields of a structured value. */
export function passwordsIn(value: string): string[] {
  const password = URL_PARTS.exec(value)?.[2];
  return password ? [password] : [...value.matchAll(SECRET_FIELD)].map(([, field]) => field!);
}

/** Whether a password is shorter than other masked values, and still does not occur by chance. */
export const isShortPassword = (text: string): boolean =>
  text.length >= MIN_PASSWORD_LENGTH && text.length < MIN_LENGTH && !WORDS_OR_NUMBER.test(text);

export function spellingsOf({ name, value }: Secret): Spelling[] {
  const passwords = isCredentialName(name) ? [value, ...passwordsIn(value)] : passwordsIn(value);
  const spell = (text: string, isOnlyWhole: boolean): Spelling[] => {
    const least =
      passwords.includes(text) && isShortPassword(text) ? MIN_PASSWORD_LENGTH : MIN_LENGTH;
    if (text.length < least) return [];
    const texts = encodingsOf(text).filter((one) => one.length >= least);
    return texts.map((one) => ({ name, text: one, isOnlyWhole }));
  };
  const [url, user = '', password, rest = ''] = URL_PARTS.exec(value) ?? [];
  if (url === undefined) return [value, ...passwordsIn(value)].flatMap((one) => spell(one, false));

  // A client sends the parts of a URL separately. The path of a webhook is its secret.
  const parts = [password ?? user, rest, ...rest.split(/[?&][^=&]*=/)];
  return [
    ...spell(url, true),
    ...parts.flatMap((part) => [...spell(part, false), ...spell(percentDecoded(part), false)]),
    // Beside its user, even a short password can be recognised.
    ...(password ? spell(`//${user}:${password}@`, true) : []),
  ];
}

export const jsonEscaped = (text: string): string => JSON.stringify(text).slice(1, -1);

function encodingsOf(text: string): string[] {
  const bytes = Buffer.from(text);
  const asLatin1 = bytes.toString('latin1');
  const all = [
    text,
    jsonEscaped(text),
    jsonEscaped(jsonEscaped(text)),
    encodeURIComponent(bytes.toString()),
    encodeURI(bytes.toString()),
    new URLSearchParams({ '': text }).toString().slice(1),
    asLatin1,
    // As in the preview of a network message.
    asLatin1.replace(/[^ -~]+/g, ' '),
    bytes.toString('hex'),
    ...base64Of(bytes),
  ];
  return [...new Set(all)];
}

/** Within a longer text, such as `user:password`, a secret may begin at three offsets. */
function base64Of(bytes: Buffer): string[] {
  return [0, 1, 2].flatMap((skipped) => {
    const groups = bytes.subarray(skipped, bytes.length - ((bytes.length - skipped) % 3));
    return [groups.toString('base64'), groups.toString('base64url')];
  });
}
