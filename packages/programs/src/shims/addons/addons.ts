/** The native addons that only compute, and so can run in the simulator. */
import process from 'node:process';
import { outside } from '../../kernel/context.ts';
import type { Addons } from '../../loader/packages.ts';
import { watchShared } from '../realm/shared-objects.ts';
import { runningThread, type ThreadHost } from '../thread-host.ts';
import { type Callable, type Cost, type Exports, timed } from './calls.ts';
import { seededArgon2, seededBcrypt } from './salts.ts';
import { sharpOnFiles } from './sharp.ts';

interface Known {
  readonly cost: Cost;
  /** Returns replacements for the functions that do more than compute. */
  readonly adapt?: (addon: Exports, host: ThreadHost) => object;
}

const LIGHT: Known = { cost: 'light' };
const HEAVY: Known = { cost: 'heavy' };

/**
 * By package. Those that have a fallback in JavaScript, such as bufferutil, are left out, so that a
 * run does not depend on whether they are installed.
 */
const KNOWN: ReadonlyMap<string, Known> = new Map([
  ['@node-rs/argon2', { ...HEAVY, adapt: seededArgon2 }],
  ['@node-rs/bcrypt', { ...HEAVY, adapt: seededBcrypt }],
  ['@node-rs/crc32', LIGHT],
  ['@node-rs/jieba', LIGHT],
  ['@node-rs/xxhash', LIGHT],
  ['argon2', HEAVY],
  ['bcrypt', HEAVY],
  ['lz4-napi', LIGHT],
  ['sharp', { ...HEAVY, adapt: sharpOnFiles }],
  // Its native streams have threads of their own. Without them it uses its classes.
  ['snappy', { ...LIGHT, adapt: () => ({ compressStream: null, uncompressStream: null }) }],
]);

/** By real file. A library cannot be unloaded, so all machines and runs share it. */
const opened = new Map<string, unknown>();

const isClass = (value: Callable): boolean => /^[A-Z]/.test(value.name);

function timeMethods(object: object, cost: Cost): void {
  for (const [key, { value }] of Object.entries(Object.getOwnPropertyDescriptors(object))) {
    if (typeof value !== 'function' || key === 'constructor') continue;
    Reflect.defineProperty(object, key, { value: timed(value as Callable, cost) });
  }
}

/** Copies an addon's exports, with functions whose results arrive in virtual time. */
function simulated(name: string, value: unknown, cost: Cost): unknown {
  if (typeof value === 'function' && isClass(value as Callable)) {
    timeMethods(value, cost);
    timeMethods(Object(value.prototype) as object, cost);
    watchShared(name, value);
    return value;
  }
  if (typeof value !== 'function' && !isPlain(value)) return value;
  const copy = typeof value === 'function' ? timed(value as Callable, cost) : {};
  const keys = typeof value === 'function' ? Object.keys(value) : Object.getOwnPropertyNames(value);
  const entries = keys.map((key) => [key, simulated(key, (value as Exports)[key], cost)]);
  return Object.assign(copy, Object.fromEntries(entries));
}

function isPlain(value: unknown): value is object {
  return Object(value) === value && Object.getPrototypeOf(value) === Object.prototype;
}

function open(name: string, realFile: string): unknown {
  const { cost, adapt } = KNOWN.get(name) ?? LIGHT;
  if (!opened.has(realFile)) {
    const module = { exports: {} };
    outside(() => process.dlopen(module, realFile));
    opened.set(realFile, simulated(name, module.exports, cost));
  }
  const addon = opened.get(realFile);
  if (!isPlain(addon)) return addon;
  return { ...addon, ...adapt?.(addon as Exports, runningThread()!) };
}

export const addons: Addons = { isKnown: (name) => KNOWN.has(name), open };
