/** Decides which values get a stand-in, and makes one of the same format. */
import { createHash } from 'node:crypto';
import { unescape as percentDecoded } from 'node:querystring';
import { isToken } from '../secrets/masks.ts';
import { isCredentialName, passwordsIn, type Secret } from '../secrets/spellings.ts';

/**
 * These are public, or were computed from something that the simulator cannot see. A name such as
 * `.env:3` is that of a line without a variable, as in a key of several lines.
 */
const NO_CREDENTIAL =
  /(HASH(ED|ES)?|SALT|PEPPER)(_|$)|(DIGEST|FINGERPRINT|CERT)$|PUBLIC|^DOTENV_|:\d+$/i;
const PASSWORD = /PASS(WORD|WD|PHRASE)?$|_PWD?$/i;
/** A server checks these passwords, or they are keys. Any other may have a stored hash. */
const OF_SERVER =
  /(^|_)(DB|DATABASE|PG|POSTGRES|MYSQL|MARIADB|MONGO|REDIS|AMQP|RABBIT|KAFKA|SMTP|E?MAIL|COOKIE|SESSION)/i;
/** A key in PEM, also in base64; a path; a value that names another variable. */
const NO_VALUE = /-----|^LS0tLS1|^[\w./-]+\.[a-z\d]{2,4}$|^[.~]*(\/[a-z_-]+)+$|\$\{|^\$\w+$/;
const URL = /^[a-z][a-z\d+.:-]*:\/\//i;
const WORDS = /^[a-z]+([-_. ][a-z]+)*$/i;

const IN_ORDER = '0123456789abcdefghijklmnopqrstuvwxyz0123456789';

/** Numbers, alphabets, and words such as the `customer_id` of a `SORT_KEY` occur in code too. */
export function isDistinct({ name, value }: Secret): boolean {
  if (/^\d{1,15}$/.test(value) || IN_ORDER.includes(value.toLowerCase())) return false;
  if (!WORDS.test(value)) return value.length >= 8;
  return (
    value.length >= 12 && (/SECRET|TOKEN|PASS|API|SIGN/i.test(name) || /.[A-Z].*[A-Z]/.test(value))
  );
}

/** The parts of a variable that open something. */
export function credentialsIn({ name, value }: Secret): Secret[] {
  const fields = /;|^\{/.test(value) ? passwordsIn(value) : [];
  const parts = URL.test(value)
    ? [...passwordsIn(value), ...value.split(/[/@?&=]/).filter(isToken)]
    : fields.length > 0 || value.startsWith('{')
      ? fields
      : isCredentialName(name) || isToken(value)
        ? [value]
        : [];
  return parts.map((part) => ({ name, value: part })).filter((one) => !NO_VALUE.test(one.value));
}

/** Whether something in the project may have been computed from this value, and must still fit. */
export function mustStay({ name, value }: Secret, all: readonly Secret[]): boolean {
  const publicHalf = name.replace(/PRIVATE|SECRET/i, 'PUBLIC');
  if (/PRIVATE/i.test(name) && all.some((one) => one.name === publicHalf)) return true;
  return (
    NO_CREDENTIAL.test(name) || (PASSWORD.test(name) && !OF_SERVER.test(name) && !URL.test(value))
  );
}

const [DIGITS, LOWER] = ['0123456789', 'abcdefghijklmnopqrstuvwxyz'];
const UPPER = LOWER.toUpperCase();
/** The first of these that has all of a value's letters and digits is its alphabet. */
const ALPHABETS = [
  DIGITS,
  `${DIGITS}abcdef`,
  `${DIGITS}ABCDEF`,
  LOWER,
  `${UPPER}234567`,
  LOWER + DIGITS,
  UPPER + DIGITS,
  LOWER + UPPER + DIGITS,
];
/** Clients check a prefix such as `sk_live_`, and read the header and claims of a JWT. */
const PREFIX =
  /^(?:eyJ[\w-]+\.[\w-]+\.|(?:[a-z]{2,8}[_-]){1,2}(?=\w{16})|base64:|0x|A[KS]IA|AIza|SG\.)/;
const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;
/** The first two are escapes. */
const CHARACTER = /%[\dA-F]{2}|\\[nrt]|[\da-z]/gi;

/**
 * Keeps the length, the alphabet and the punctuation. The other characters follow from `label`
 * alone, so that nobody can test a guess of the value against its stand-in.
 */
export function standInFor(value: string, label: string): string {
  const [prefix = ''] = PREFIX.exec(value) ?? [];
  const rest = value.slice(prefix.length);
  const used = percentDecoded(rest).match(/[\da-z]/gi) ?? [];
  const alphabet = ALPHABETS.find((one) => used.every((character) => one.includes(character)))!;
  const isMixed = alphabet === ALPHABETS.at(-1);
  const bytes = createHash('shake256', { outputLength: rest.length }).update(label).digest();

  let count = 0;
  const replace = (character: string, at: number): string => {
    if (character.length > 1 || (UUID.test(rest) && (at === 14 || at === 19))) return character;
    count += 1;
    // Rules for passwords ask for each kind of character, and base64 for zero bits at its end.
    if (isMixed && count === used.length) return 'A';
    const from = isMixed ? ([LOWER, DIGITS][count - 1] ?? alphabet) : alphabet;
    return from[bytes[count - 1]! % from.length]!;
  };
  return prefix + rest.replace(CHARACTER, replace);
}
