/** Seeded salts for the addons that would draw their own from the real machine. */
import type { ThreadHost } from '../thread-host.ts';
import type { Callable, Exports } from './calls.ts';

const SALT_BYTES = 16;
const BASE64 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
const BCRYPT_DIGITS = `./${BASE64.slice(0, -2)}`;
const BCRYPT_SALT = /[^$]{22,}$/;

function saltOf(host: ThreadHost): Buffer {
  return (host.builtin('crypto') as typeof import('node:crypto')).randomBytes(SALT_BYTES);
}

export function seededArgon2(addon: Exports, host: ThreadHost): object {
  const salted =
    (hash: Callable): Callable =>
    (password, options, ...rest) => {
      const { salt } = Object(options) as { salt?: unknown };
      return hash(password, { ...Object(options), salt: salt ?? saltOf(host) }, ...rest);
    };
  const names = Object.keys(addon).filter((name) => name.startsWith('hash'));
  return Object.fromEntries(names.map((name) => [name, salted(addon[name]!)]));
}

export function seededBcrypt(addon: Exports, host: ThreadHost): object {
  const salted =
    (hash: Callable): Callable =>
    (password, cost, salt, ...rest) =>
      hash(password, cost, salt ?? saltOf(host), ...rest);
  const reseeded = (setting: unknown): string => {
    const digits = [...saltOf(host).toString('base64').replaceAll('=', '')];
    const salt = digits.map((digit) => BCRYPT_DIGITS[BASE64.indexOf(digit)]).join('');
    return String(setting).replace(BCRYPT_SALT, salt);
  };
  return {
    hash: salted(addon.hash!),
    hashSync: salted(addon.hashSync!),
    genSalt: (...args: unknown[]) => (addon.genSalt!(...args) as Promise<string>).then(reseeded),
    genSaltSync: (...args: unknown[]) => reseeded(addon.genSaltSync!(...args)),
  };
}
