/**
 * Explains a failed run: its cause, the broken rule, and the events that led to
 * it, each with its relevance. The simulator selects the events (relevantPast); this code describes
 * them.
 */

import {
  causalPast,
  type RecordedEvent,
  type Recording,
  type RelevantPast,
  relevantPast,
  thinned,
  type Waiting,
  whoWaits,
} from '../../../../sim/src/index.ts';
import { bold, dim, maskedValue, sanitize, sanitizeLine } from '../../../support/src/index.ts';
import { checkJson, recordedRule } from '../rules.ts';
import { causeLines } from './failure.ts';
import { plural, terminalWidth, withCode, wrap } from './layout.ts';
import { table } from './table.ts';

export interface Explanation {
  readonly recording: Recording;
  readonly past: RelevantPast;
  /** The relevant events, or all causes of the violation. */
  readonly events: readonly RecordedEvent[];
  readonly whys: ReadonlyMap<number, string>;
  readonly waiting: readonly Waiting[];
}

/**
 * Selects the events to show. With `all`, it adds every causal predecessor of a relevant event. Of
 * a run that broke no rule it keeps all events, for the formats that export a log.
 */
export function explain(recording: Recording, all: boolean): Explanation {
  const past = relevantPast(recording);
  const whys = new Map(past.steps.map(({ event, why }) => [event, why]));
  const shown = new Set(all ? causalPast(recording, ...whys.keys()) : whys.keys());
  const events = thinned(recording.events, (event) => whys.size === 0 || shown.has(event));
  const waiting = recording.header.verdict === 'liveness' ? whoWaits(recording) : [];
  return { recording, past, events, whys, waiting };
}

const seconds = (micros: number): string => (micros / 1e6).toFixed(3);

/** The width of explanations in files and pipes. */
const WIDTH = 100;
/** A schedule with more events is probably not shrunk. */
const LONG_SCHEDULE = 100;

/**
 * Formats the cause, the history of its subject, the other relevant events, and the rule. The
 * verbose form adds a summary, and the input of each event.
 */
export function explanationText(explanation: Explanation, isVerbose = false): string {
  const { recording, past, waiting, events } = explanation;
  const { header } = recording;
  const { scenario, seed, rule, check, diagnosis } = header;
  const width = terminalWidth(process.stdout, WIDTH);
  const sections = [causeLines(header).join('\n')];
  const add = (title: string, body: string): void => void sections.push(`${bold(title)}\n${body}`);

  if (isVerbose) {
    const summary = withCode(sanitize(paragraph(explanation)), header.sentence);
    add(sanitizeLine(`${check ?? rule}: ${scenario}, seed ${seed}`), wrap(summary, width, 0));
  }
  if (waiting.length > 0) add('State of each member and client:', waitingTable(waiting, width));

  const { subject = null, steps = [], isComplete = false } = diagnosis ?? {};
  const hasHistory = subject !== null && steps.length > 0 && !isComplete;
  if (hasHistory) {
    const rows = steps.map(({ event, why }) => ({ event: recording.events[event]!, why }));
    add(`History of ${sanitizeLine(subject)}:`, stepTable(rows, width, false));
  }

  const rows = events.map((event) => ({ event, why: explanation.whys.get(event.number) }));
  const others = rows.filter(({ why }) => !hasHistory || !steps.some((step) => step.why === why));
  // Without a cluster, the cause has listed every step.
  if (header.calls === undefined)
    add('Events that led to it:', stepTable(others, width, isVerbose));
  if (header.calls === undefined && past.leftOut > 0)
    sections.push(`${past.leftOut} less relevant events are not shown.`);
  if (header.isSchedule && others.length > LONG_SCHEDULE)
    sections.push(
      'A schedule is shown whole. `shrink` removes the steps that the failure does not need.',
    );

  const definition = recordedRule(header);
  if (definition !== undefined) {
    const title = sanitizeLine(`${definition.id} ${definition.name}`.trimEnd());
    add(`${title}:`, wrap(sanitize(definition.definition), width, 0));
  }

  const text = wrap(sections.join('\n\n'), width);
  return /\d@\d/.test(text) ? `${text}\n\n7@3 means entry 7 of the log, of term 3.` : text;
}

function waitingTable(waiting: readonly Waiting[], width: number): string {
  const rows = waiting.map(({ who, what, event }) => [
    sanitizeLine(who),
    event === null ? '' : `since #${event}`,
    sanitizeLine(what),
  ]);
  return table(['who', '', 'what'], rows, width);
}

interface StepRow {
  readonly event: RecordedEvent;
  /** Absent for an event that is only a causal predecessor. */
  readonly why: string | undefined;
}

function stepTable(steps: readonly StepRow[], width: number, hasInputs: boolean): string {
  const rows = steps.map(({ event: { number, time, what }, why }) => {
    const reason = why === undefined ? [] : [withCode(sanitizeLine(why))];
    const input = why === undefined || hasInputs ? [dim(sanitizeLine(what))] : [];
    return [`#${number}`, seconds(time), [...input, ...reason].join('\n')];
  });
  return table(['event', 't (s)', 'what happened'], rows, width);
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

  const clientText = clients > 0 ? ` and ${plural(clients, 'client')}` : '';
  const subject = header.protocol?.name === 'programs' ? 'host' : 'member';
  const sentences = [
    header.calls
      ? 'No cluster.'
      : `${plural(members.length, subject)}${isSchedule ? '' : clientText}.`,
  ];
  for (const { event, why } of relevantPast(recording, MAX_SUMMARY_EVENTS).steps) {
    if (event !== violation) sentences.push(`${moment(event)} ${why}.`);
  }

  const end = isJudgedAtEnd
    ? `At the end it shows: ${header.summary === undefined ? header.sentence : `${header.summary}.`}`
    : `${moment(violation ?? 0)} ${header.sentence}: that breaks ${header.check ?? header.rule}.`;
  return [...sentences, end].join(' ');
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
  return events.map((event) => JSON.stringify(maskedValue(stepJson(event, whys)))).join('\n');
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
