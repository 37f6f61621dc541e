/**
 * Traps for functions of the host that would make a run unrepeatable: time, random numbers, timers
 * and system information. They throw while a run executes, and work normally otherwise.
 */
import { framesIn, packageAround } from '../../../packages/basics/src/index.ts';
import { current, HOSTS, setHostTraps } from './host.ts';
import { TEMPORAL_CLOCKS } from './temporal.ts';

/** Thrown when a trapped function is called. */
export class AmbientAccess extends Error {
  /** The function, such as `Date.now`. */
  readonly called: string;

  constructor(name: string) {
    const library = withAmbient(() => callingLibrary(new Error()));
    super(
      library === null
        ? `${name} was called during a simulated run: take time and random values from the run instead`
        : `${name} was called during a simulated run, by the package ${library}: see "Libraries that use the clock or random numbers" in docs/fuzzing/properties.md`,
    );
    this.name = 'AmbientAccess';
    this.called = name;
  }
}

/** Returns the package that made a trapped call, unless the user's own code made it. */
export function callingLibrary({ stack }: Error): string | null {
  const caller = framesIn(stack).find(({ owner }) => owner === 'user' || owner === 'library');
  return caller?.owner === 'library' ? packageAround(caller.file) : null;
}

const TIMERS = ['setTimeout', 'setInterval', 'setImmediate'];

/**
 * Trapped functions, by the object or module that has them. `Date.now` must come before `Date`,
 * whose trap inherits it.
 */
const TRAPPED: readonly (readonly [owner: string, names: readonly string[]])[] = [
  ['Date', ['now']],
  ['', ['Date', 'queueMicrotask', ...TIMERS]],
  ['Temporal.Now', TEMPORAL_CLOCKS.map(([name]) => name)],
  ['Math', ['random']],
  ['performance', ['now']],
  ['crypto', ['getRandomValues', 'randomUUID']],
  ['process.hrtime', ['bigint']],
  ['process', ['hrtime', 'uptime', 'memoryUsage', 'cpuUsage', 'resourceUsage']],
  ['process', ['threadCpuUsage', 'availableMemory']],
  [
    'node:crypto',
    [
      'randomUUID',
      'randomUUIDv7',
      'encapsulate',
      'randomBytes',
      'randomInt',
      'randomFill',
      'randomFillSync',
      'generateKey',
      'generateKeySync',
      'generateKeyPair',
      'generateKeyPairSync',
    ],
  ],
  ['node:os', ['uptime', 'freemem', 'loadavg', 'cpus', 'hostname', 'networkInterfaces']],
  ['node:timers', TIMERS],
];

/** These work as usual, but a handler that calls one gets a warning. */
const BLOCKING: typeof TRAPPED = [
  ['node:crypto', ['pbkdf2Sync', 'scryptSync', 'argon2Sync', 'generatePrimeSync']],
  ['node:child_process', ['execSync', 'execFileSync', 'spawnSync']],
  ['node:fs', ['readFileSync', 'writeFileSync', 'appendFileSync', 'readdirSync']],
  ['Atomics', ['wait']],
];

type Bag = Record<string, unknown>;
type HostFunction = (...args: never[]) => unknown;

/** What trapped functions return in place of throwing, by names such as `Date.now`. */
export type Substitutes = (name: string) => ((...given: never[]) => unknown) | undefined;

let substitutes: Substitutes | null = null;

/** With null, the traps throw again. */
export function withSubstitutes<T>(given: Substitutes | null, action: () => T): T {
  const outer = substitutes;
  substitutes = given;
  try {
    return action();
  } finally {
    substitutes = outer;
  }
}

export const currentSubstitutes = (): Substitutes | null => substitutes;

let isSet = false;
let isRunning = false;

/**
 * Runs `action` with the traps active, and returns its result. May be nested. With `hasOwnCode` it
 * also traps functions that user code imports from Node by name, and those of host.ts.
 */
export function withoutAmbient<T>(action: () => T, hasOwnCode = false): T {
  const removeTraps = setRunTraps(hasOwnCode);
  const wasRunning = isRunning;
  const { host, listener, handler } = current;
  isRunning = true;
  if (hasOwnCode) current.host ??= HOSTS[0];
  try {
    return action();
  } finally {
    isRunning = wasRunning;
    Object.assign(current, { host, listener, handler });
    removeTraps();
  }
}

/**
 * Runs `action` with the real functions, even during a run. Modules are loaded this way, since a
 * hook of `require` may read the clock.
 */
export function withAmbient<T>(action: () => T): T {
  const wasRunning = isRunning;
  const { listener } = current;
  isRunning = false;
  current.listener = null;
  try {
    return withSubstitutes(null, action);
  } finally {
    isRunning = wasRunning;
    current.listener = listener;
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

/**
 * Sets the traps, and returns a function that removes them. If they are set before user code is
 * loaded, they also apply to functions that the code stores.
 */
export function setTraps(hasOwnCode = true): () => void {
  if (isSet) return () => {};
  isSet = true;
  const setAll = (all: typeof TRAPPED, create: typeof trapFor): (() => void)[] =>
    all.flatMap(([owner, names]) => {
      const holder = objectAt(owner);
      return holder === undefined ? [] : names.map((name) => setTrap(owner, holder, name, create));
    });
  const undo = [
    ...setAll(TRAPPED, trapFor),
    ...(hasOwnCode ? [setTimeOriginTrap()] : []),
    ...setAll(hasOwnCode ? BLOCKING : [], blockingTrapFor),
  ];
  if (hasOwnCode) syncImports();
  return () => {
    for (const restore of undo.reverse()) restore();
    if (hasOwnCode) syncImports();
    isSet = false;
  };
}

/** Finds the owner of trapped functions. Returns undefined if the host lacks it, as browsers do. */
function objectAt(owner: string): Bag | undefined {
  const host = globalThis as unknown as Bag;
  if (owner.startsWith('node:')) return builtinModule(owner);
  const names = owner === '' ? [] : owner.split('.');
  return names.reduce<Bag | undefined>((bag, name) => bag?.[name] as Bag | undefined, host);
}

function builtinModule(name: string): Bag | undefined {
  const { process } = globalThis as { process?: { getBuiltinModule?(name: string): Bag } };
  return process?.getBuiltinModule?.(name);
}

/** Needed because `import { randomUUID } from 'node:crypto'` copies the property of the module. */
function syncImports(): void {
  (builtinModule('node:module')?.syncBuiltinESMExports as (() => void) | undefined)?.();
}

function setTrap(owner: string, holder: Bag, name: string, create: typeof trapFor): () => void {
  const original = holder[name];
  const descriptor = Object.getOwnPropertyDescriptor(holder, name);
  if (typeof original !== 'function' || descriptor?.configurable === false) return () => {};
  const value = create(
    owner === '' ? name : `${owner.replace('node:', '')}.${name}`,
    original as HostFunction,
  );
  Object.defineProperty(holder, name, { value, configurable: true, writable: true });
  return () => {
    if (descriptor === undefined) delete holder[name];
    else Object.defineProperty(holder, name, descriptor);
  };
}

function setTimeOriginTrap(): () => void {
  const performance = objectAt('performance');
  if (performance === undefined) return () => {};
  const { timeOrigin } = performance;
  const descriptor = Object.getOwnPropertyDescriptor(performance, 'timeOrigin');
  const get = trapFor('performance.timeOrigin', () => timeOrigin) as () => unknown;
  Reflect.defineProperty(performance, 'timeOrigin', { get, configurable: true });
  return () => {
    if (descriptor === undefined) delete performance.timeOrigin;
    else Reflect.defineProperty(performance, 'timeOrigin', descriptor);
  };
}

const traps = new WeakSet<object>();

/** Replaces a function of `crypto` that a library has stored before the traps were set. */
export function trapStored(holder: Bag, name: string): void {
  const stored = holder[name];
  if (!isRunning || typeof stored !== 'function' || traps.has(stored)) return;
  Reflect.set(holder, name, trapFor(`crypto.${name}`, stored as HostFunction));
}

/**
 * Replaces a function or class, and keeps its static members. Creating a Date from a given time is
 * allowed.
 */
function trapFor(name: string, original: HostFunction): HostFunction {
  function trap(this: unknown, ...given: unknown[]): unknown {
    const isGiven = name === 'Date' && new.target !== undefined && given.length > 0;
    const isAllowed = isGiven || isCalledByYarn(trap);
    const substitute = isAllowed ? undefined : substitutes?.(name);
    if (substitute !== undefined) {
      const value = substitute(...(given as never[]));
      if (name !== 'Date') return value;
      const date: unknown = Reflect.construct(original, [value], new.target ?? original);
      return new.target === undefined ? String(date) : date;
    }
    if (isRunning && !isAllowed) throw new AmbientAccess(name);
    if (!isAllowed) current.listener?.({ kind: 'ambient', called: `${name}()`, trap });
    if (new.target === undefined) return Reflect.apply(original, this, given);
    return Reflect.construct(original, given, new.target === trap ? original : new.target);
  }
  traps.add(trap);
  trap.prototype = original.prototype;
  return Object.setPrototypeOf(trap, original) as HostFunction;
}

const HAS_PNP = objectAt('process.versions')?.pnp !== undefined;

/** Plug'n'Play uses the clock for its caches whenever a user's code requires or reads a package. */
function isCalledByYarn(trap: HostFunction): boolean {
  if (!HAS_PNP || !(isRunning || substitutes || current.listener)) return false;
  const v8 = Error as unknown as Bag & { captureStackTrace(holder: object, above: unknown): void };
  const { stackTraceLimit, prepareStackTrace } = v8;
  const caller = { stack: '' };
  // One frame without source maps is cheap enough for every call.
  v8.stackTraceLimit = 1;
  v8.prepareStackTrace = (_: unknown, frames: unknown): string => String(frames);
  try {
    v8.captureStackTrace(caller, trap);
    return caller.stack.includes('.pnp.cjs:');
  } finally {
    Object.assign(v8, { stackTraceLimit, prepareStackTrace });
  }
}

function blockingTrapFor(name: string, original: HostFunction): HostFunction {
  return function trap(this: unknown, ...given: unknown[]): unknown {
    if (current.handler !== null)
      current.listener?.({ kind: 'blocking', called: `${name}()`, trap });
    return Reflect.apply(original, this, given);
  };
}
