/**
 * Traps for what differs between hosts without being time or chance: the time zone, the locale, the
 * environment, and functions whose results the engine may choose. Unlike those of ambient.ts they
 * do not throw. They give a run the same zone and locale everywhere, and tell who uses them.
 */
// biome-ignore-all lint/style/noRestrictedGlobals: these are the traps.

export interface Host {
  /** For messages. */
  readonly name: string;
  readonly locale: string;
  /** A zone that has had one offset since 1970, in ms east of UTC. */
  readonly timeZone: string;
  readonly offset: number;
}

const HOUR = 3_600_000;

/**
 * Runs use the first. At any time one of the others has another date, and their languages sort and
 * capitalize even ASCII differently.
 */
export const HOSTS = [
  { name: 'UTC and en-US', locale: 'en-US', timeZone: 'UTC', offset: 0 },
  { name: 'UTC+14 and da-DK', locale: 'da-DK', timeZone: 'Etc/GMT-14', offset: 14 * HOUR },
  {
    name: 'UTC-9:30 and tr-TR',
    locale: 'tr-TR',
    timeZone: 'Pacific/Marquesas',
    offset: -9.5 * HOUR,
  },
] as const satisfies readonly Host[];

type AnyFunction = (this: unknown, ...given: unknown[]) => unknown;

export interface HostUse {
  /**
   * `epoch` is a Date that was made of a number; `ambient` and `blocking` are traps of ambient.ts.
   */
  readonly kind:
    | 'time zone'
    | 'locale'
    | 'engine'
    | 'environment'
    | 'ambient'
    | 'blocking'
    | 'epoch';
  /** Such as `getDay()` or `process.env.PORT`. */
  readonly called: string;
  /** The stack above this function is the caller's. */
  readonly trap: (...given: never[]) => unknown;
  readonly epoch?: number;
}

export type HostListener = (use: HostUse) => void;

/**
 * Callers set these around the code that they run. Without a host the real zone and locale apply.
 */
export const current: {
  host: Host | null;
  listener: HostListener | null;
  handler: string | null;
} = { host: null, listener: null, handler: null };

export function onHost<T>(host: Host, action: () => T): T {
  const before = current.host;
  current.host = host;
  try {
    return action();
  } finally {
    current.host = before;
  }
}

type Bag = Record<string, unknown>;
type Use = (kind: HostUse['kind'], epoch?: number) => void;
/** `call` runs the original function, with other arguments. */
type Replacement = (call: {
  readonly self: unknown;
  readonly given: unknown[];
  readonly host: Host;
  readonly use: Use;
  readonly call: (...given: unknown[]) => unknown;
}) => unknown;

const RealDate = Date;
const shifted = (date: unknown, { offset }: Host): Date =>
  new RealDate(RealDate.prototype.getTime.call(date) + offset);
const inUtc = (date: Date, method: string, given: unknown[] = []): number =>
  (date as unknown as Record<string, AnyFunction>)[method]!(...given) as number;

/** A date without a time is in UTC too. */
const HAS_ZONE =
  /^[+-]?\d{4,6}(-\d\d){0,2}$|\d\s*Z\b|\b(GMT|UTC?|[ECMP][SD]T)\b|:\d\d(\.\d+)?\s*[+-]\d/i;
const realParse = RealDate.parse;

function parsed(text: string, host: Host, use: Use): number {
  const real = realParse(text);
  if (Number.isNaN(real) || HAS_ZONE.test(text)) return real;
  use('time zone');
  const time = realParse(/\dT\d/i.test(text) ? `${text}Z` : `${text} GMT`);
  return Number.isNaN(time) ? real : time - host.offset;
}

/** `Tue Jan 01 2030` and `09:00:00 GMT+0000 (UTC)`. */
function localTexts(date: unknown, host: Host): readonly [string, string] | null {
  const [weekday, day, month, year, time] = shifted(date, host).toUTCString().split(/,? /);
  if (time === undefined) return null;
  const minutes = Math.abs(host.offset) / 60_000;
  const digits = String(Math.floor(minutes / 60) * 100 + (minutes % 60)).padStart(4, '0');
  const zone = host.offset === 0 ? 'Coordinated Universal Time' : host.timeZone;
  const offset = `GMT${host.offset < 0 ? '-' : '+'}${digits}`;
  return [`${weekday} ${month} ${day} ${year}`, `${time} ${offset} (${zone})`];
}

const ofZone =
  (compute: (self: Date, host: Host, given: unknown[]) => unknown): Replacement =>
  ({ self, host, given, use }) => {
    use('time zone');
    return compute(self as Date, host, given);
  };

const localText = (from: number, to: number): Replacement =>
  ofZone((self, host) => localTexts(self, host)?.slice(from, to).join(' ') ?? 'Invalid Date');

/** For a function that takes locales at the position `at`, and then options. */
const ofLocale =
  (at: number, hasZone = false): Replacement =>
  ({ given, host, use, call }) => {
    const [locales, options] = given.slice(at) as [unknown, Intl.DateTimeFormatOptions?];
    const lacksLocale = locales === undefined || (Array.isArray(locales) && locales.length === 0);
    const lacksZone = hasZone && options?.timeZone === undefined;
    if (lacksZone) use('time zone');
    else use(lacksLocale ? 'locale' : 'engine');
    return call(
      ...Array.from({ length: at }, (_, position) => given[position]),
      lacksLocale ? host.locale : locales,
      lacksZone ? { ...options, timeZone: host.timeZone } : options,
    );
  };

/** For a function of `Temporal.Now`, whose only argument is a time zone. */
const inZone: Replacement = ({ given: [zone], host, use, call }) => {
  if (zone === undefined) use('time zone');
  return call(zone === undefined ? host.timeZone : zone);
};

const ofEngine: Replacement = ({ given, use, call }) => {
  use('engine');
  return call(...given);
};

const newDate: Replacement = ({ given, host, use, call }) => {
  const [first] = given;
  if (given.length > 1) {
    use('time zone');
    return call(RealDate.UTC(...(given as [number, number])) - host.offset);
  }
  if (typeof first === 'number') use('epoch', first);
  return typeof first === 'string' ? call(parsed(first, host, use)) : call(...given);
};

const FIELDS = ['FullYear', 'Month', 'Date', 'Hours', 'Minutes', 'Seconds'];
/** ECMA-262 calls these "implementation-approximated". */
const APPROXIMATED =
  'acos acosh asin asinh atan atan2 atanh cbrt cos cosh exp expm1 hypot log log10 log1p log2 pow sin sinh tan tanh';
const INTL =
  'Collator DisplayNames DurationFormat ListFormat NumberFormat PluralRules RelativeTimeFormat Segmenter';
/** The classes of `Temporal` whose text does not depend on the time zone of the host. */
const TEMPORAL =
  'Duration PlainDate PlainDateTime PlainMonthDay PlainTime PlainYearMonth ZonedDateTime';

type Trapped = readonly [owner: string, name: string, replacement: Replacement];
const each = (owner: string, names: string, replacement: Replacement): Trapped[] =>
  names.split(' ').map((name) => [owner, name, replacement]);

const DATES = 'Date.prototype';
const TRAPPED: readonly Trapped[] = [
  ...[...FIELDS, 'Day'].map(
    (field): Trapped => [
      DATES,
      `get${field}`,
      ofZone((self, host) => inUtc(shifted(self, host), `getUTC${field}`)),
    ],
  ),
  ...FIELDS.map(
    (field): Trapped => [
      DATES,
      `set${field}`,
      ofZone((self, host, given) =>
        self.setTime(inUtc(shifted(self, host), `setUTC${field}`, given) - host.offset),
      ),
    ],
  ),
  [DATES, 'getYear', ofZone((self, host) => shifted(self, host).getUTCFullYear() - 1900)],
  [DATES, 'getTimezoneOffset', ofZone((self, host) => (+self - +shifted(self, host)) / 60_000)],
  [DATES, 'toString', localText(0, 2)],
  [DATES, 'toDateString', localText(0, 1)],
  [DATES, 'toTimeString', localText(1, 2)],
  ...each(DATES, 'toLocaleString toLocaleDateString toLocaleTimeString', ofLocale(0, true)),
  ['Date', 'parse', ({ given, host, use }) => parsed(String(given[0]), host, use)],
  ['', 'Date', newDate],
  ['Temporal.Now', 'timeZoneId', ofZone((_, host) => host.timeZone)],
  ...each('Temporal.Now', 'zonedDateTimeISO plainDateTimeISO plainDateISO plainTimeISO', inZone),
  ['Temporal.Instant.prototype', 'toLocaleString', ofLocale(0, true)],
  ...TEMPORAL.split(' ').map(
    (name): Trapped => [`Temporal.${name}.prototype`, 'toLocaleString', ofLocale(0)],
  ),
  ['String.prototype', 'localeCompare', ofLocale(1)],
  ...each('String.prototype', 'toLocaleLowerCase toLocaleUpperCase', ofLocale(0)),
  ['Number.prototype', 'toLocaleString', ofLocale(0)],
  ['BigInt.prototype', 'toLocaleString', ofLocale(0)],
  ['Intl', 'DateTimeFormat', ofLocale(0, true)],
  ...each('Intl', INTL, ofLocale(0)),
  ...each('Math', APPROXIMATED, ofEngine),
  ...each('URL', 'canParse parse', ofEngine),
  ['', 'URL', ofEngine],
];

let isSet = false;

/** Returns a function that removes them. Code that has stored a trap may go on calling it. */
export function setHostTraps(): () => void {
  if (isSet) return () => {};
  isSet = true;
  const undo = TRAPPED.map(([owner, name, replacement]) => {
    const label = owner.endsWith('.prototype')
      ? name
      : `${owner === '' ? 'new ' : `${owner}.`}${name}`;
    return replace(owner, name, 'function', (original) =>
      trapFor(`${label}()`, original as AnyFunction, replacement),
    );
  });
  let [real, watched]: unknown[] = [];
  undo.push(
    replace('process', 'env', 'object', (original) => {
      [real, watched] = [original, watchedEnvironment(original as Bag)];
      return watched;
    }),
    // It refuses a proxy.
    replace(
      '',
      'structuredClone',
      'function',
      (clone) =>
        (value: unknown, ...rest: unknown[]): unknown =>
          (clone as AnyFunction)(value === watched ? real : value, ...rest),
    ),
  );
  return () => {
    for (const restore of undo.reverse()) restore();
    isSet = false;
  };
}

/** Does nothing if the host lacks it, as browsers lack `process`. */
function replace(
  owner: string,
  name: string,
  type: string,
  by: (original: unknown) => unknown,
): () => void {
  const path = owner === '' ? [] : owner.split('.');
  const holder = path.reduce<Bag | undefined>((bag, step) => bag?.[step] as Bag, globalThis as Bag);
  const original = holder?.[name];
  if (holder === undefined || typeof original !== type) return () => {};
  // An assignment keeps the shape of a prototype, and so the optimized code that depends on it.
  Reflect.set(holder, name, by(original));
  return () => void Reflect.set(holder, name, original);
}

function trapFor(called: string, original: AnyFunction, replacement: Replacement): AnyFunction {
  const use: Use = (kind, epoch) =>
    current.listener?.({ kind, called, trap, ...(epoch !== undefined && { epoch }) });

  function trap(this: unknown, ...given: unknown[]): unknown {
    const target = new.target === trap ? original : new.target;
    const call = (...other: unknown[]): unknown =>
      target === undefined
        ? Reflect.apply(original, this, other)
        : Reflect.construct(original, other, target);
    const { host } = current;
    return host === null ? call(...given) : replacement({ self: this, given, host, use, call });
  }
  trap.prototype = original.prototype;
  return Object.setPrototypeOf(trap, original) as AnyFunction;
}

function watchedEnvironment(environment: Bag): Bag {
  function trap(_: Bag, name: string | symbol): unknown {
    if (typeof name === 'string')
      current.listener?.({ kind: 'environment', called: `process.env.${name}`, trap });
    return Reflect.get(environment, name);
  }
  return new Proxy(environment, {
    get: trap,
    set: (_, name, value) => Reflect.set(environment, name, value),
  });
}
