/**
 * Explains a failed run: a summary in plain English, the broken rule, and the events that led to
 * it, each with its relevance. The simulator selects the events (relevantPast); this code describes
 * them.
 */

import pc from 'picocolors';
import {
  causalPast,
  type RecordedEvent,
  type Recording,
  type RelevantPast,
  relevantPast,
  thinned,
  type Waiting,
  whoWaits,
} from 'seedraft/sim';
import { sanitize, sanitizeLine } from '../../support/escape.ts';
import { checkJson, recordedRule } from '../rules.ts';
import { table } from './table.ts';

export interface Explanation {
  readonly recording: Recording;
  readonly past: RelevantPast;
  /** The relevant events, or all causes of the violation. */
  readonly events: readonly RecordedEvent[];
  readonly whys: ReadonlyMap<number, string>;
  readonly waiting: readonly Waiting[];
}

/** Selects the events to show. With `all`, it adds every causal predecessor of a relevant event. */
export function explain(recording: Recording, all: boolean): Explanation {
  const past = relevantPast(recording);
  const whys = new Map(past.steps.map(({ event, why }) => [event, why]));
  const shown = new Set(all ? causalPast(recording, ...whys.keys()) : whys.keys());
  const events = thinned(recording.events, (event) => shown.has(event));
  const waiting = recording.header.verdict === 'liveness' ? whoWaits(recording) : [];
  return { recording, past, events, whys, waiting };
}

/** Returns all events of a run that broke no rule, for the formats that export a log. */
export function wholeRun(recording: Recording): Explanation {
  const past = { steps: [], leftOut: 0 };
  return { recording, past, events: recording.events, whys: new Map(), waiting: [] };
}

const seconds = (micros: number): string => (micros / 1e6).toFixed(3);

/** Formats the summary, the rule, the waiting members, and the events. */
export function explanationText(explanation: Explanation): string {
  const { recording, past, waiting } = explanation;
  const { scenario, seed, rule, check, cause } = recording.header;
  const definition = recordedRule(recording.header);
  const heading = pc.red(pc.bold(sanitizeLine(`${check ?? rule}: ${scenario}, seed ${seed}`)));
  const lines = [heading];
  if (cause !== undefined) lines.push(...wrapped(sanitize(cause), WIDTH), '');
  lines.push(...wrapped(sanitize(paragraph(explanation)), WIDTH));
  if (definition !== undefined) {
    const { name, definition: text } = definition;
    const title = sanitizeLine(`${definition.id} ${name}`.trimEnd());
    lines.push('', pc.bold(`${title}:`), ...wrapped(sanitize(text), WIDTH));
  }

  if (waiting.length > 0)
    lines.push('', pc.bold('State of each member and client:'), waitingTable(waiting));
  lines.push('', pc.bold('Events that led to it:'), stepTable(explanation));
  if (past.leftOut > 0) lines.push('', `${past.leftOut} less relevant events are not shown.`);

  const text = lines.join('\n');
  return /\d@\d/.test(text) ? `${text}\n\n7@3 means entry 7 of the log, of term 3.` : text;
}

function waitingTable(waiting: readonly Waiting[]): string {
  const rows = waiting.map(({ who, what, event }) => [
    sanitizeLine(who),
    event === null ? '' : `since #${event}`,
    sanitizeLine(what),
  ]);
  return table(['who', '', 'what'], rows);
}

function stepTable({ events, whys }: Explanation): string {
  const rows = events.flatMap(({ number, time, where, what }) => {
    const [first = '', ...more] = wrapped(sanitizeLine(whys.get(number) ?? ''), WHY_WIDTH);
    const row = [`#${number}`, seconds(time), where, clip(sanitizeLine(what), WHAT_WIDTH), first];
    return [row, ...more.map((line) => ['', '', '', '', line])];
  });
  return table(['event', 't (s)', 'who', 'what came in', 'why it mattered'], rows);
}

const WIDTH = 100;
const WHAT_WIDTH = 44;
const WHY_WIDTH = 64;

/** Wraps text at `width` columns between words; a longer word gets its own line. */
function wrapped(text: string, width: number): string[] {
  const lines: string[] = [];
  for (const paragraph of text.split('\n')) {
    let line = '';
    for (const word of paragraph.split(' ')) {
      if (line !== '' && line.length + 1 + word.length > width) {
        lines.push(line);
        line = word;
      } else line = line === '' ? word : `${line} ${word}`;
    }
    lines.push(line);
  }
  return lines;
}

function clip(text: string, length: number): string {
  return text.length <= length ? text : `${text.slice(0, length - 1)}…`;
}

/** Maximum number of events in the summary. */
const MAX_SUMMARY_EVENTS = 8;

/** The summary: the cluster, the most relevant events, and the violation. */
export function paragraph({ recording }: Pick<Explanation, 'recording'>): string {
  const { header, events } = recording;
  const { members, clients, isSchedule, isJudgedAtEnd, violation } = header;
  const times = new Map(events.map(({ number, time }) => [number, time]));
  const moment = (event: number): string =>
    isSchedule ? `In event ${event}` : `At ${seconds(times.get(event) ?? 0)} s`;

  const clientText = clients > 0 ? ` and ${count(clients, 'client')}` : '';
  const subject = header.protocol?.name === 'programs' ? 'machine' : 'member';
  const sentences = [`${count(members.length, subject)}${isSchedule ? '' : clientText}.`];
  for (const { event, why } of relevantPast(recording, MAX_SUMMARY_EVENTS).steps) {
    if (event !== violation) sentences.push(`${moment(event)} ${why}.`);
  }

  const end = isJudgedAtEnd
    ? `At the end it shows: ${header.summary === undefined ? header.sentence : `${header.summary}.`}`
    : `${moment(violation ?? 0)} ${header.sentence}: that breaks ${header.check ?? header.rule}.`;
  return [...sentences, end].join(' ');
}

function count(number: number, what: string): string {
  return `${number} ${what}${number === 1 ? '' : 's'}`;
}

/** Returns the explanation as one JSON object. */
export function explanationJson(explanation: Explanation): Record<string, unknown> {
  const { recording, past, events, whys, waiting } = explanation;
  const { scenario, seed, verdict, rule, sentence, violation, about, hash, cause } =
    recording.header;
  const definition = recordedRule(recording.header);
  return {
    scenario,
    seed,
    verdict,
    rule,
    ...checkJson(recording.header),
    name: definition?.name ?? null,
    definition: definition?.definition ?? null,
    sentence,
    cause: cause ?? null,
    hash,
    events: recording.header.eventCount,
    violation,
    about,
    paragraph: paragraph(explanation),
    waiting,
    steps: events.map((event) => stepJson(event, whys)),
    leftOut: past.leftOut,
  };
}

/** One line per event. */
export function explanationNdjson({ events, whys }: Explanation): string {
  return events.map((event) => JSON.stringify(stepJson(event, whys))).join('\n');
}

function stepJson(
  { number, time, where, kind, what, causes, did }: RecordedEvent,
  whys: ReadonlyMap<number, string>,
): Record<string, unknown> {
  const why = whys.get(number) ?? null;
  return {
    event: number,
    time,
    who: where,
    kind,
    what,
    why,
    causes,
    did: did.map(({ line }) => line),
  };
}
