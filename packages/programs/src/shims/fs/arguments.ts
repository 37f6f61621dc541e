/** Checks and converts the arguments of `fs`, as Node does. */
import { isUtf8 } from 'node:buffer';
import { fileURLToPath } from 'node:url';
import { types } from 'node:util';
import { FS_CONSTANTS } from '../../kernel/constants.ts';
import {
  abortError,
  assertInteger,
  assertSignal,
  assertType,
  invalidType,
  invalidValue,
  outOfRange,
} from '../../kernel/errors.ts';
import { type Code, errnoOf } from '../../kernel/files/errors.ts';
import { notSimulated } from '../../loader/refusal.ts';

export type Options = Readonly<Record<string, unknown>>;

export const MAX_INT32 = 2 ** 31 - 1;
export const MAX_UINT32 = 2 ** 32 - 1;

const { O_APPEND, O_CREAT, O_EXCL, O_RDONLY, O_RDWR, O_SYNC, O_TRUNC, O_WRONLY } = FS_CONSTANTS;

const FLAGS = /^(?:[rwa]|rs|sr|as|sa|wx|xw|ax|xa)\+?$/;
const FLAG_BITS: Readonly<Record<string, number>> = {
  w: O_CREAT | O_TRUNC,
  a: O_CREAT | O_APPEND,
  x: O_EXCL,
  s: O_SYNC,
};

export function flagsOf(flags: unknown): number {
  if (typeof flags === 'number') {
    assertInteger('flags', flags, -MAX_INT32 - 1, MAX_INT32);
    return flags;
  }
  const text = flags ?? 'r';
  if (typeof text !== 'string' || !FLAGS.test(text)) throw invalidValue('flags', flags);
  const access = text.includes('+') ? O_RDWR : text.includes('r') ? O_RDONLY : O_WRONLY;
  return [...text].reduce((bits, letter) => bits | (FLAG_BITS[letter] ?? 0), access);
}

function isUrl(value: unknown): value is URL {
  const { href, protocol, auth, path } = (value ?? {}) as Options;
  return Boolean(href && protocol) && auth === undefined && path === undefined;
}

/** Converts a URL as on Linux, and returns any other value as it is. */
export const withoutUrl = (given: unknown): unknown =>
  typeof given !== 'string' && isUrl(given) ? fileURLToPath(given, { windows: false }) : given;

export function pathOf(given: unknown, name = 'path'): string {
  const path = withoutUrl(given);
  if (typeof path !== 'string' && !types.isUint8Array(path)) {
    throw invalidType(name, 'of type string or an instance of Buffer or URL', path);
  }
  const text = typeof path === 'string' ? path : Buffer.from(path).toString();
  if (text.includes('\0')) {
    throw invalidValue(name, path, 'must be a string, Uint8Array, or URL without null bytes');
  }
  if (typeof path !== 'string' && !isUtf8(path)) {
    throw notSimulated('uses a file name that is not UTF-8');
  }
  return text;
}

export function descriptorOf(fd: unknown): number {
  assertInteger('fd', fd, 0, MAX_INT32);
  return fd;
}

export function modeOf(given: unknown, fallback?: number): number {
  const mode = given ?? fallback ?? given;
  if (typeof mode === 'string' && !/^[0-7]+$/.test(mode)) {
    throw invalidValue('mode', mode, 'must be a 32-bit unsigned integer or an octal string');
  }
  const bits = typeof mode === 'string' ? Number.parseInt(mode, 8) : mode;
  assertInteger('mode', bits, 0, MAX_UINT32);
  return bits;
}

/** The mode of `access` or `copyFile`: three bits. */
export function modeBitsOf(mode: unknown): number {
  const bits = mode ?? 0;
  if (typeof bits !== 'number') throw invalidType('mode', 'of type number', bits);
  if (!(bits > -1 && bits < 8)) throw outOfRange('mode', '>= 0 && <= 7', bits);
  return Math.trunc(bits);
}

/** Returns seconds since 1970. */
export function secondsOf(time: unknown, name = 'time'): number {
  if (typeof time === 'string' && !Number.isNaN(Number(time))) return Number(time);
  if (Number.isFinite(time)) return (time as number) < 0 ? Date.now() / 1000 : (time as number);
  if (types.isDate(time)) return time.getTime() / 1000;
  throw invalidType(name, 'an instance of Date or an Time in seconds', time);
}

/** A string stands for the encoding. Inherited options count too. */
export function optionsOf(given: unknown): Options {
  if (given === null || given === undefined || typeof given === 'function') return {};
  if (typeof given !== 'string' && typeof given !== 'object') {
    throw invalidType('options', 'one of type string or object', given);
  }
  const options: Record<string, unknown> = typeof given === 'string' ? { encoding: given } : {};
  if (typeof given === 'object') for (const key in given) options[key] = (given as Options)[key];

  const { encoding, signal } = options;
  if (encoding && encoding !== 'buffer' && !Buffer.isEncoding(encoding as string)) {
    throw invalidValue('encoding', encoding, 'is invalid encoding');
  }
  assertSignal('options.signal', signal);
  return options;
}

export function booleanOf(options: Options, name: string, fallback = false): boolean {
  const { [name]: value = fallback } = options;
  assertType(`options.${name}`, value, 'boolean');
  return value as boolean;
}

/** `rm` and `cp` refuse an option that is set to undefined. */
export function strictBooleanOf(options: Options, name: string, fallback = false): boolean {
  if (name in options) assertType(`options.${name}`, options[name], 'boolean');
  return booleanOf(options, name, fallback);
}

export function throwIfAborted({ signal }: Options): void {
  if ((signal as AbortSignal | undefined)?.aborted) throw abortError(signal as AbortSignal);
}

/** Returns a name or path in the encoding that the program asked for. */
export function encoded(name: string, { encoding }: Options): string | Buffer {
  if (!encoding || encoding === 'utf8') return name;
  const bytes = Buffer.from(name);
  return encoding === 'buffer' ? bytes : bytes.toString(encoding as BufferEncoding);
}

export const viewOf = ({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array =>
  new Uint8Array(buffer, byteOffset, byteLength);

export function bytesOf(name: string, data: unknown, encoding: unknown): Uint8Array {
  if (ArrayBuffer.isView(data)) return viewOf(data);
  if (typeof data === 'string') return Buffer.from(data, (encoding || 'utf8') as BufferEncoding);
  throw invalidType(name, 'of type string or an instance of Buffer, TypedArray, or DataView', data);
}

export interface Failure {
  readonly code: Code;
  readonly message: string;
  readonly syscall: string;
  readonly path: string;
}

/** An error that Node raises itself, in the style of a failed system call. */
export function systemError(code: string, summary: string, failure: Failure): Error {
  const { syscall, path } = failure;
  const errno = errnoOf(failure.code);
  const error = new Error(
    `${summary}: ${syscall} returned ${failure.code} (${failure.message}) ${path}`,
  );
  const info = { ...failure, errno };
  return Object.assign(error, { name: 'SystemError', code, info, errno, syscall, path });
}
