/** Puts a built-in module together from its shim and the lists of sim/src/seal/builtin-names.ts. */
import { createRequire } from 'node:module';
import { MODULES, namesIn } from '../../../../sim/src/index.ts';
import { FS_CONSTANTS } from '../kernel/constants.ts';
import { outside } from '../kernel/context.ts';
import { refused } from '../loader/refusal.ts';
import { watchShared } from './realm/shared-objects.ts';

type Values = Record<string, unknown>;

const require = createRequire(import.meta.url);

/** Properties that every function has. */
const OF_FUNCTIONS: ReadonlySet<string> = new Set([
  'arguments',
  'caller',
  'length',
  'name',
  'prototype',
]);

export function realModule(name: string): Values {
  return outside(() => require(`node:${name}`) as Values);
}

const isPrimitive = (value: unknown): boolean => Object(value) !== value;

/** Lists the names of Node's module that are no constants. */
export function namesToList(name: string, real: object): string[] {
  return Object.getOwnPropertyNames(real).filter((key) => {
    if (typeof real === 'function' && OF_FUNCTIONS.has(key)) return false;
    const descriptor = Object.getOwnPropertyDescriptor(real, key)!;
    // The numbers and strings of `process` describe the real machine.
    return name === 'process' || !('value' in descriptor) || !isPrimitive(descriptor.value);
  });
}

interface Template {
  /** Node's module, if it is a function that programs get as it is. */
  readonly whole: object | null;
  readonly properties: readonly (readonly [string, PropertyDescriptor])[];
  /** The objects that all machines share. */
  readonly shared: readonly (readonly [string, unknown])[];
}

/** A forked process has these names for the channel to its parent. A program has no parent. */
const IPC_NAMES = namesIn(
  '_channel _disconnect _handleQueue _pendingMessage _send channel connected disconnect send',
);

const templates = new Map<string, Template>();

function dataProperty(value: unknown, enumerable = true): PropertyDescriptor {
  return { value, enumerable, writable: true, configurable: true };
}

/** Reading one of Node's accessors may load a module, or print a warning. */
function lazyProperty(real: Values, key: string, enumerable: boolean): PropertyDescriptor {
  return {
    get: () => outside(() => real[key]),
    set(this: object, value) {
      Object.defineProperty(this, key, dataProperty(value));
    },
    enumerable,
    configurable: true,
  };
}

function templateOf(name: string): Template {
  const { pure, refused: refusedNames } = MODULES[name] ?? {};
  const refusal = (key: string) => [key, dataProperty(refused(`${name}.${key}`))] as const;
  if (pure === undefined) {
    return { whole: null, properties: namesIn(refusedNames).map(refusal), shared: [] };
  }

  const real = realModule(name === 'path' ? 'path/posix' : name);
  const pureNames = new Set(namesIn(pure));
  const listed = new Set(namesToList(name, real));
  const shared: (readonly [string, unknown])[] = [];
  const properties = Object.entries(Object.getOwnPropertyDescriptors(real)).flatMap(
    ([key, descriptor]) => {
      if (name === 'process' && IPC_NAMES.includes(key)) return [];
      if (typeof real === 'function' && OF_FUNCTIONS.has(key)) return [];
      if (listed.has(key) && !pureNames.has(key)) return [refusal(key)];
      const { enumerable = false } = descriptor;
      const value = key === 'constants' && name.startsWith('fs') ? FS_CONSTANTS : descriptor.value;
      if (!('value' in descriptor)) return [[key, lazyProperty(real, key, enumerable)] as const];
      if (/^[A-Z]|^(constants|inspect|types)$/.test(key)) shared.push([key, value]);
      return [[key, dataProperty(value, enumerable)] as const];
    },
  );
  return { whole: typeof real === 'function' ? real : null, properties, shared };
}

/**
 * Returns a module for one thread: `shim` with the names that it lacks. Without a shim, a module
 * that is a function is shared, since Node's own modules extend it.
 */
export function completeModule(name: string, shim: object | undefined): object {
  const template = templates.get(name) ?? templateOf(name);
  templates.set(name, template);
  for (const [key, value] of template.shared) watchShared(`${name}.${key}`, value);
  if (shim === undefined && template.whole !== null) {
    watchShared(name, template.whole);
    return template.whole;
  }

  const module = shim ?? {};
  for (const [key, descriptor] of template.properties) {
    if (!(key in module)) Object.defineProperty(module, key, descriptor);
  }
  return module;
}
