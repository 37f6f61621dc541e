/** Finds events by their number, or by any text that the page shows for them. */

import { invocationText, resultText } from '../model/operations.ts';
import { outline } from '../model/outline.ts';
import type { Position, RunModel } from '../model/run-model.ts';
import { fateText, sentText, timeText, trailText, trailTitle } from './format.ts';

/** The texts of each event. They are collected at the first search. */
const indexes = new WeakMap<RunModel, readonly string[]>();

/** `#57` finds that event. Any other query finds the events that contain it, in any case. */
export function search(model: RunModel, query: string): Position[] {
  const wanted = plain(query).trim();
  if (wanted === '') return [];
  if (/^#\d+$/.test(wanted)) return [Number(wanted.slice(1))].filter((one) => one in model.events);

  if (!indexes.has(model)) indexes.set(model, indexOf(model));
  const index = indexes.get(model)!;
  return [...index.keys()].filter((position) => index[position]!.includes(wanted));
}

/** Removes the differences that a reader cannot see or type. */
const plain = (text: string): string =>
  text
    .toLowerCase()
    .replaceAll('`', '')
    .replace(/\s+/g, ' ')
    .replace(/ ?(->|→) ?/g, '→');

function indexOf(model: RunModel): string[] {
  const index = model.events.map(() => '');
  // No query has the separator, so no match spans two texts.
  for (const [position, ...texts] of textsOf(model))
    if (position in index) index[position] += `${texts.join('\0')}\0`;
  return index.map(plain);
}

/** A text that stays on the page for many events, such as a state, belongs to the first of them. */
function* textsOf(model: RunModel): Generator<readonly [Position, ...string[]]> {
  const { header, events, messages, states } = model.run.recording;
  const forms = (text: string): string[] =>
    header.protocol ? [text, outline(text), outline(text, Infinity)] : [text];

  for (const { number, time, where, kind, what, did } of events) {
    const lines = [what, ...did.map(({ line }) => line)];
    yield [number, `${timeText(time, header)} ${where} ${kind}`, ...lines.flatMap(forms)];
  }
  for (const one of messages) yield [one.sentBy, `${sentText(one)} ${fateText(one)}`];
  for (const [position, why] of model.steps) yield [position, ...forms(why)];
  for (const { position, text } of model.milestones) yield [position, text];
  for (const { from, fault } of model.faults) yield [from, fault.name, fault.sentence];
  for (const { operation, from, to, trail } of model.operations) {
    yield [from, trailTitle(operation), invocationText(operation, Infinity)];
    if (operation.completedAt !== null) yield [to, resultText(operation, Infinity)];
    for (const position of trail) yield [position, trailText(model, position, operation.id)];
  }
  for (const { event, set } of states) {
    const changes = [set.own?.fields, set.own?.records].flatMap((one) => Object.entries(one ?? {}));
    for (const [key, text] of changes)
      yield [event, `${key} ${text ?? 'removed'}`, `${key}: ${text ?? 'removed'}`];
  }
  for (const { event, client, text } of header.diagnosis?.history ?? [])
    yield [event, `${client} ${text}`];
  if (model.violation === null) return;
  yield [model.violation, model.run.rule?.id ?? '', header.sentence ?? ''];
  for (const { title, rows } of header.diagnosis?.states ?? [])
    yield [model.violation, title, ...rows.map(({ path, values }) => [path, ...values].join(' '))];
}
