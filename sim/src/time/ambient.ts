/**
 * Traps for functions of the host that would make a run unrepeatable: time, random numbers, timers
 * and system information. They throw while a run executes, and work normally otherwise. Users' code
 * also runs behind the guards of seal/, which refuse I/O.
 */
import { namesIn } from '../seal/builtin-names.ts';
import { sealedIn } from '../seal/context.ts';
import {
  type Bag,
  calledName,
  callingFiles,
  type HostFunction,
  objectAt,
  syncImports,
} from '../seal/host-objects.ts';
import { guardMembers, guardModules } from '../seal/seal.ts';
import { access, isWatched, SEALED_RUN, substituteFor } from './access.ts';
import { current, HOSTS, setHostTraps } from './host.ts';
import { INDIRECT, INDIRECT_IN_LANGUAGE, type Wrap } from './indirect.ts';
import { TEMPORAL_CLOCKS } from './temporal.ts';

/** Functions by the object or module that has them, and the trap that they get if not the usual. */
type Trapped = readonly (readonly [owner: string, names: string, wrap?: Wrap])[];

const TIMERS = 'setTimeout setInterval setImmediate';

/** `Date.now` must come before `Date`, whose trap inherits it. */
const IN_LANGUAGE: Trapped = [
  ['Date', 'now'],
  ['', 'Date'],
  ['Temporal.Now', TEMPORAL_CLOCKS.map(([name]) => name).join(' ')],
  ['Math', 'random'],
];

const TRAPPED: Trapped = [
  ...IN_LANGUAGE,
  ['', `queueMicrotask ${TIMERS}`],
  ['performance', 'now'],
  ['crypto', 'getRandomValues randomUUID'],
  ['process.hrtime', 'bigint'],
  ['process', 'hrtime uptime memoryUsage cpuUsage resourceUsage threadCpuUsage availableMemory'],
  [
    'node:crypto',
    `randomUUID randomUUIDv7 encapsulate randomBytes randomInt randomFill randomFillSync generateKey
      generateKeySync generateKeyPair generateKeyPairSync generatePrimeSync`,
  ],
  ['node:os', 'uptime freemem loadavg cpus hostname networkInterfaces'],
  ['node:timers', TIMERS],
];

/** The simulator's own code calls none of these, and setting their traps takes time. */
const FOR_OWN_CODE: Trapped = [
  ...INDIRECT,
  ['performance', 'timeOrigin nodeTiming eventLoopUtilization toJSON'],
  ['node:crypto', 'prng pseudoRandomBytes rng'],
  ['node:vm.Script.prototype', 'runInContext', trappingContext],
  ['node:crypto', 'pbkdf2Sync scryptSync argon2Sync', notingBlocking],
  ['Atomics', 'wait', notingBlocking],
];

const hasTrap = (owner: string, name: string): boolean =>
  TRAPPED.some(
    ([one, names]) =>
      one === owner.replace('node:process', 'process') && namesIn(names).includes(name),
  );

/**
 * Runs `action` with the traps active, and returns its result. May be nested. With `hasOwnCode` it
 * also traps functions that user code imports from Node by name and those of host.ts, and is sealed.
 */
export function withoutAmbient<T>(action: () => T, hasOwnCode = false): T {
  const removeTraps = setRunTraps(hasOwnCode);
  const { isRunning, isJudged, refused } = access;
  const { host, listener, handler } = current;
  access.isRunning = true;
  if (hasOwnCode) current.host ??= HOSTS[0];
  try {
    return hasOwnCode ? sealedIn(SEALED_RUN, action) : action();
  } finally {
    access.isRunning = isRunning;
    access.isJudged = isJudged;
    access.refused = refused;
    Object.assign(current, { host, listener, handler });
    removeTraps();
  }
}

/** Sets all traps that `withoutAmbient` needs, and returns a function that removes them. */
export function setRunTraps(hasOwnCode: boolean): () => void {
  const removeTraps = setTraps(hasOwnCode);
  if (!hasOwnCode) return removeTraps;
  const removeHostTraps = setHostTraps();
  return () => {
    removeHostTraps();
    removeTraps();
  };
}

let isSet = false;

/**
 * Sets the traps, and returns a function that removes them. If they are set before user code is
 * loaded, they also apply to functions that the code stores.
 */
export function setTraps(hasOwnCode = true): () => void {
  if (hasOwnCode) guardModules(hasTrap);
  if (isSet) return () => {};
  isSet = true;
  if (hasOwnCode) guardMembers();
  const undo = setAll(hasOwnCode ? [...TRAPPED, ...FOR_OWN_CODE] : TRAPPED);
  if (hasOwnCode) syncImports();
  return () => {
    for (const restore of undo.reverse()) restore();
    if (hasOwnCode) syncImports();
    isSet = false;
  };
}

/** Skips what the host lacks, as browsers lack `process`. */
function setAll(all: Trapped, global: unknown = globalThis): (() => void)[] {
  return all.flatMap(([owner, names, wrap]) => {
    const holder = objectAt(owner, global);
    if (holder === undefined) return [];
    return namesIn(names).map((name) =>
      setTrap(holder, name, (original) => {
        const called = calledName(owner, name);
        const trapped = trapFor(called, original);
        return wrap?.(original, called, trapped) ?? trapped;
      }),
    );
  });
}

/** These are getters of values. Node has other getters only to load a function late. */
const GETTERS = namesIn('format nodeTiming timeOrigin timeStamp');

function setTrap(
  holder: Bag,
  name: string,
  create: (original: HostFunction) => HostFunction,
): () => void {
  const descriptor = Object.getOwnPropertyDescriptor(holder, name);
  const isGetter = GETTERS.includes(name);
  const original = isGetter ? getterOf(holder, name) : holder[name];
  if (typeof original !== 'function' || descriptor?.configurable === false) return () => {};
  const trap = create(original as HostFunction);
  const replaced = isGetter ? { get: trap } : { value: trap, writable: true };
  Reflect.defineProperty(holder, name, { ...replaced, configurable: true });
  return () => {
    if (descriptor === undefined) delete holder[name];
    else Object.defineProperty(holder, name, descriptor);
  };
}

/** A test's fake clock may have a plain value in place of the getter. */
function getterOf(holder: object | null, name: string): unknown {
  if (holder === null) return undefined;
  const descriptor = Object.getOwnPropertyDescriptor(holder, name);
  if (descriptor === undefined) return getterOf(Object.getPrototypeOf(holder), name);
  return descriptor.get ?? ((): unknown => descriptor.value);
}

const traps = new WeakSet<object>();

/** Replaces a function of `crypto` that a library has stored before the traps were set. */
export function trapStored(holder: Bag, name: string): void {
  const stored = holder[name];
  if (!access.isRunning || typeof stored !== 'function' || traps.has(stored)) return;
  Reflect.set(holder, name, trapFor(`crypto.${name}`, stored as HostFunction));
}

/**
 * Replaces a function or class, and keeps its static members. Creating a Date from a given time is
 * allowed.
 */
function trapFor(name: string, original: HostFunction): HostFunction {
  function trap(this: unknown, ...given: unknown[]): unknown {
    const isGiven = name === 'Date' && new.target !== undefined && given.length > 0;
    const substitute =
      isGiven || isCalledByYarn(trap) ? undefined : substituteFor(name, name, trap);
    if (substitute !== undefined) {
      const value = substitute(...given);
      if (name !== 'Date') return value;
      const date: unknown = Reflect.construct(original, [value], new.target ?? original);
      return new.target === undefined ? String(date) : date;
    }
    if (new.target === undefined) return Reflect.apply(original, this, given);
    return Reflect.construct(original, given, new.target === trap ? original : new.target);
  }
  traps.add(trap);
  trap.prototype = original.prototype;
  return Object.setPrototypeOf(trap, original) as HostFunction;
}

const HAS_PNP = objectAt('process.versions')?.pnp !== undefined;

/** Plug'n'Play uses the clock for its caches whenever a user's code requires or reads a package. */
const isCalledByYarn = (trap: HostFunction): boolean =>
  HAS_PNP && isWatched() && callingFiles(trap, 1)?.[0]?.endsWith('.pnp.cjs') === true;

/** These work as usual, but a handler that calls one gets a warning. */
function notingBlocking(original: HostFunction, called: string): HostFunction {
  return function trap(this: unknown, ...given: unknown[]): unknown {
    if (current.handler !== null)
      current.listener?.({ kind: 'blocking', called: `${called}()`, trap });
    return Reflect.apply(original, this, given);
  };
}

const trappedContexts = new WeakSet<object>();

/** A context of `node:vm` has its own `Date` and `Math`. Their traps stay. */
function trappingContext(runInContext: HostFunction): HostFunction {
  return function trap(this: unknown, ...given: unknown[]): unknown {
    const [context] = given;
    if (isWatched() && !trappedContexts.has(context as object)) {
      const Script = objectAt('node:vm')!.Script as new (code: string) => unknown;
      const global = runInContext.call(new Script('this'), context);
      trappedContexts.add(context as object);
      setAll([...IN_LANGUAGE, ...INDIRECT_IN_LANGUAGE], global);
    }
    return Reflect.apply(runInContext, this, given);
  };
}
