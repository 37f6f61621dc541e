/**
 * The default locale and time zone of `Intl`, and of the methods that use it. V8 has one of each
 * for the whole process, so the machine's are passed explicitly.
 */
import { runningThread, type ThreadHost } from '../thread-host.ts';
import { wrapMethod } from './methods.ts';

type Callable = (this: unknown, ...args: unknown[]) => unknown;
type Options = Readonly<Record<string, unknown>>;

export const { DateTimeFormat: RealDateTimeFormat } = Intl;

export function localeOf({ env }: ThreadHost): string {
  const [, language, region] =
    /^([a-z]{2,3})(?:[_-]([A-Z]{2}))?\b/.exec(env.LC_ALL || env.LC_MESSAGES || env.LANG || '') ??
    [];
  if (language === undefined) return 'en-US';
  return region === undefined ? language : `${language}-${region}`;
}

const zones = new Map<string, string>();

/** Returns the time zone that `TZ` names. As in Node, an unknown one is UTC. */
export function timeZoneOf({ env }: ThreadHost): string {
  const { TZ: name = 'UTC' } = env;
  if (name === 'UTC') return name;
  if (!zones.has(name)) {
    try {
      const format = new RealDateTimeFormat('en', { timeZone: name.replace(/^:/, '') });
      zones.set(name, format.resolvedOptions().timeZone);
    } catch {
      zones.set(name, 'UTC');
    }
  }
  return zones.get(name)!;
}

/** Fills in the locales at `args[at]`, and for dates the time zone in the options after them. */
function withDefaults(args: unknown[], at: number, isDate: boolean): unknown[] {
  const host = runningThread();
  if (host === null) return args;
  const filled = [...args];
  // The last locale applies if none of the others is supported.
  const given = args[at] === undefined ? [] : Intl.getCanonicalLocales(args[at] as string);
  filled[at] = given.length === 0 ? localeOf(host) : [...given, localeOf(host)];

  const options = args[at + 1] as Options | undefined;
  if (isDate && options !== null && options?.timeZone === undefined) {
    filled[at + 1] = Object.create(Object(options), { timeZone: { value: timeZoneOf(host) } });
  }
  return filled;
}

const METHODS: readonly (readonly [owner: object, names: string, at: number])[] = [
  [Number.prototype, 'toLocaleString', 0],
  [BigInt.prototype, 'toLocaleString', 0],
  [String.prototype, 'toLocaleLowerCase toLocaleUpperCase', 0],
  [String.prototype, 'localeCompare', 1],
  [Date.prototype, 'toLocaleString toLocaleDateString toLocaleTimeString', 0],
  ...Object.getOwnPropertyNames(Temporal)
    .filter((name) => name !== 'Now')
    .map((name) => [Reflect.get(Temporal, name).prototype as object, 'toLocaleString', 0] as const),
];
const CLASSES = `Collator DateTimeFormat DisplayNames DurationFormat ListFormat NumberFormat
  PluralRules RelativeTimeFormat Segmenter`.split(/\s+/);

export function installLocale(): void {
  for (const [owner, names, at] of METHODS) {
    const isDate = owner === Date.prototype || owner === Temporal.Instant.prototype;
    for (const name of names.split(' ')) {
      wrapMethod(
        owner,
        name,
        (original) =>
          function (...args) {
            return Reflect.apply(original, this, withDefaults(args, at, isDate));
          },
      );
    }
  }

  for (const name of CLASSES) {
    const original = (Intl as unknown as Record<string, Callable>)[name]!;
    const fill = (args: unknown[]): unknown[] => withDefaults(args, 0, name === 'DateTimeFormat');
    const value = new Proxy(original, {
      apply: (_, self, args) => Reflect.apply(original, self, fill(args)),
      construct: (_, args, target) => Reflect.construct(original, fill(args), target),
    });
    Object.defineProperty(Intl, name, { value });
    Object.defineProperty(original.prototype, 'constructor', { value });
  }

  // Without an argument, these format the current time.
  const { prototype } = RealDateTimeFormat;
  const dateOf = (date: unknown): unknown =>
    date === undefined ? runningThread()?.wallMillis() : date;
  const formatOf = Object.getOwnPropertyDescriptor(prototype, 'format')!.get!;
  Object.defineProperty(prototype, 'format', {
    get(this: unknown) {
      const format = formatOf.call(this) as Callable;
      return (date: unknown): unknown => format(dateOf(date));
    },
  });
  wrapMethod(
    prototype,
    'formatToParts',
    (original) =>
      function (date) {
        return original.call(this, dateOf(date));
      },
  );
}
