/**
 * Parses and prints histories: JSON (one array), NDJSON (an object per line) and Jepsen's EDN (one
 * vector, or a map per line). Values become plain data, so an EDN keyword becomes a string. Every
 * error names line and column. The parsers are our own for that reason, and because a rounded
 * integer could hide a violation (number.ts).
 */
import type { HistoryEvent, Operation } from '../history.ts';
import { type HistoryError, pairHistory } from '../pairing.ts';
import type { Alias } from './aliases.ts';
import { printEdn, printKeyword, visitEdn } from './edn.ts';
import { EventReader, type Events } from './events.ts';
import { visitJson } from './json.ts';
import type { Place } from './node.ts';
import { type ByTime, firstUntimed, otherOrder, pairByTime, rank } from './order.ts';
import type { Time } from './time.ts';

/** When reading, `json` and `ndjson` are the same, and so are `edn` and `edn-lines`. */
export type HistoryFormat = 'json' | 'ndjson' | 'edn' | 'edn-lines';

export type ParsedHistory =
  | {
      readonly ok: true;
      readonly events: readonly HistoryEvent[];
      /** The position of each event in the text. */
      readonly places: readonly Place[];
      /** Number of events left out because their process is not a client. */
      readonly skipped: number;
    }
  | { readonly ok: false; readonly errors: readonly HistoryError[] };

export type ParsedOperations =
  | {
      readonly ok: true;
      readonly operations: readonly Operation[];
      /** `time` if the events form a valid history only when sorted by time. */
      readonly order: 'lines' | 'time';
      readonly skipped: number;
      /** Counts of what was left out, by description. */
      readonly leftOut: Readonly<Record<string, number>>;
      /** The order by time, if it contradicts that of the lines. */
      readonly byTime: ByTime | null;
      /**
       * The first event whose time is absent or not comparable: the order of the lines could not be
       * checked.
       */
      readonly untimed: Place | null;
      /** Why the first event without a usable timestamp has none. */
      readonly untimedCause: 'absent' | 'unreadable' | 'other kind' | null;
      /**
       * Whether all timestamps that are present can be parsed, and never decrease from line to
       * line.
       */
      readonly areTimesInOrder: boolean;
      readonly hasTimes: boolean;
      /**
       * Ignored fields that may stand for a missing `value` or `time`. `parse` reads the history as
       * if they did.
       *
       * @internal
       */
      readonly aliases?: readonly (Alias & { parse(): ParsedOperations })[];
    }
  | { readonly ok: false; readonly errors: readonly HistoryError[] };

/** Parses a history. The format is guessed from the first characters unless it is given. */
export function parseHistory(text: string, format?: HistoryFormat): ParsedHistory {
  const { events, places, others, errors } = read(text, format);
  if (errors.length > 0) return { ok: false, errors };
  return { ok: true, events, places, skipped: sum(others.values()) };
}

/** Parses a history and pairs its events. Pairing errors name line and column too. */
export function parseOperations(text: string, format?: HistoryFormat): ParsedOperations {
  const found = read(text, format);
  const parsed = operationsOf(found);
  if (!parsed.ok || found.aliases.size === 0) return parsed;
  const aliases = Array.from(found.aliases.values(), (alias) => ({
    ...alias,
    parse: () => operationsOf(read(text, format, alias)),
  }));
  // The property is not enumerable, so that the result can still be cloned or sent to a worker.
  return Object.defineProperty(parsed, 'aliases', { value: aliases });
}

function operationsOf({ events, places, others, errors, times }: Events): ParsedOperations {
  if (errors.length > 0) return { ok: false, errors };

  const untimed = firstUntimed(times);
  const ranks = untimed === -1 ? rank(times as readonly Time[]) : null;
  const byLines = pairHistory(events, places);
  const paired = byLines.ok || ranks === null ? byLines : pairByTime(events, ranks, places);
  if (!paired.ok) {
    const { errors } = byLines.ok ? paired : byLines;
    const located = errors.map((one) => ({ ...one, ...places[one.position ?? -1] }));
    return { ok: false, errors: located };
  }

  const { operations } = paired;
  const failed = events.filter(({ type }) => type === 'invoke').length - operations.length;
  return {
    ok: true,
    operations,
    skipped: sum(others.values()),
    leftOut: {
      ...(failed > 0 && { 'operations that failed': failed }),
      ...Object.fromEntries(Array.from(others, ([name, count]) => [`events of ${name}`, count])),
    },
    order: byLines.ok ? 'lines' : 'time',
    byTime: byLines.ok && ranks !== null ? otherOrder(operations, ranks, places) : null,
    untimed: places[untimed] ?? null,
    untimedCause: untimed === -1 ? null : causeOf(times[untimed]),
    areTimesInOrder: areInOrder(times.filter((time) => time !== undefined)),
    hasTimes: times.some((time) => time !== undefined),
  };
}

const areInOrder = (times: readonly (Time | null)[]): boolean =>
  firstUntimed(times) === -1 &&
  times.every((time, at) => at === 0 || times[at - 1]!.value <= time!.value);

function causeOf(time: Time | null | undefined): 'absent' | 'unreadable' | 'other kind' {
  if (time === undefined) return 'absent';
  return time === null ? 'unreadable' : 'other kind';
}

function read(text: string, format: HistoryFormat = guessFormat(text), alias?: Alias): Events {
  const isJson = !format.startsWith('edn');
  const reader = new EventReader(isJson, alias);
  const visit = isJson ? visitJson : visitEdn;
  return reader.end(visit(text, (node) => reader.add(node)));
}

/**
 * Guesses EDN if the first map begins with a keyword, or the text with syntax that only EDN has.
 */
export function guessFormat(text: string): 'json' | 'edn' {
  const begin = /^[\s\uFEFF,([]*(.?)\s*(.?)/s.exec(text.slice(0, 4096));
  const [, first = '', second = ''] = begin ?? [];
  if (first === ';' || first === '#' || first === ':') return 'edn';
  return first === '{' && second === ':' ? 'edn' : 'json';
}

/** Writes a history. Values must be plain. */
export function printHistory(events: readonly HistoryEvent[], format: HistoryFormat): string {
  const lines = (print: (event: HistoryEvent) => string, separator: string) =>
    events.map(print).join(separator);
  switch (format) {
    case 'json':
      return `[${lines((event) => JSON.stringify(ordered(event)), ',\n ')}]\n`;
    case 'ndjson':
      return events.map((event) => `${JSON.stringify(ordered(event))}\n`).join('');
    case 'edn':
      return `[${lines(ednEvent, '\n ')}]\n`;
    case 'edn-lines':
      return events.map((event) => `${ednEvent(event)}\n`).join('');
  }
}

function ordered({ process, client, type, f, key, value, time, witness }: HistoryEvent): object {
  return { process: client ?? process, type, f, key, value: value ?? null, time, witness };
}

function ednEvent(event: HistoryEvent): string {
  const { process, client, type, f, key, value, time, witness } = event;
  const about = key === undefined ? '' : `:key ${printEdn(key)}, `;
  const claim = witness === undefined ? '' : `, :witness ${printEdn(witness)}`;
  return (
    `{:process ${printEdn(client ?? process)}, :type ${printKeyword(type)}, :f ${printKeyword(f)}, ` +
    `${about}:value ${printEdn(value)}, :time ${printEdn(time)}${claim}}`
  );
}

function sum(counts: Iterable<number>): number {
  let all = 0;
  for (const count of counts) all += count;
  return all;
}
