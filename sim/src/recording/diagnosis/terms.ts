/** Shows operations, results and states in the terms of whoever wrote the machine. */
import type { Entry } from 'seedraft/core';
import { BATCH, COMMAND, decodeEnvelope, type StateMachine } from 'seedraft/replica';
import { machineBehind } from '../../machine/checked-class.ts';
import type { MachineView } from '../../machine/system.ts';
import { compare, markEntries, type Part, pathText } from '../../values/compare.ts';
import { copyOf } from '../../values/copy.ts';
import { callText, clipped, shown } from '../../values/show.ts';
import type { RecordedOperation, StateComparison } from '../format/recording.ts';

/** Copies of what a machine holds, by the name of their root. The first is the official one. */
export type Held = ReadonlyMap<string, unknown>;

export interface Terms extends Omit<MachineView, 'state'> {
  /** Empty if the state cannot be read. */
  held(machine: StateMachine): Held;
}

const VALUE = 100;
const ROW = 200;
const MAX_ROWS = 30;
/** Unchanged parts only show where the changed ones are. */
const MAX_UNCHANGED = 4;

/** For classes, protocols and programs. */
export const PLAIN_TERMS: Terms = {
  call: callText,
  result: (output) => shown(output, VALUE),
  request: (command) => `apply(${shown(command, VALUE)})`,
  answer: (answer) => shown(answer, VALUE),
  show: shown,
  held(machine) {
    const held = heldOf([
      ['', () => snapshotOf(machine)],
      // Public fields show what a snapshot leaves out.
      ['this', () => machineBehind(machine)],
    ]);
    markMaps(held.get(''), held.get('this'));
    return held;
  },
};

/** A snapshot holds a Map as pairs: as its chunks, or under the name of the public field. */
function markMaps(snapshot: unknown, fields: unknown): void {
  const maps = Object.entries(fields ?? {}).filter(([, field]) => field instanceof Map);
  if (Array.isArray(snapshot) && typeof snapshot[0]?.[0] === 'string') markEntries(snapshot);
  for (const [name] of maps) markEntries((snapshot as Record<string, unknown> | null)?.[name]);
}

export function termsOfDefinition(view: MachineView): Terms {
  return { ...view, held: (machine) => heldOf([['state', () => view.state(machine)]]) };
}

/** The store may keep its state on disk, so it is asked for the keys that `entries` mention. */
export function termsOfStore(entries: () => readonly Entry[]): Terms {
  const stateOf = (machine: StateMachine): object => {
    const state: Record<string, unknown> = {};
    for (const command of entries().flatMap(commandsOf)) {
      const [, namespace, key] = Array.isArray(command) ? command : [];
      if (typeof namespace !== 'string' || typeof key !== 'string') continue;
      const name = namespace === 'default' ? key : `${namespace}/${key}`;
      state[name] ??= machine.query(['get', namespace, key], { index: 0, time: 0 });
    }
    return state;
  };
  return {
    ...PLAIN_TERMS,
    request: (command) => callText(String((command as unknown[] | null)?.[0]), command),
    held: (machine) => heldOf([['', () => stateOf(machine)]]),
  };
}

function heldOf(sources: readonly (readonly [root: string, read: () => unknown])[]): Held {
  const held = new Map<string, unknown>();
  for (const [root, read] of sources) {
    try {
      held.set(root, copyOf(read()));
    } catch {
      // The machine is broken, which the run reports.
    }
  }
  return held;
}

function snapshotOf(machine: StateMachine): unknown {
  const chunks = machine.snapshot();
  const all: unknown[] = [];
  for (let chunk = chunks.next(); !chunk.done; chunk = chunks.next()) all.push(chunk.value);
  const isEntry = Array.isArray(all[0]) && typeof all[0][0] === 'string';
  return all.length === 1 && !isEntry ? all[0] : all;
}

/** Returns none for an entry without commands, or a damaged one. */
export function commandsOf(entry: Entry): readonly unknown[] {
  if (entry.kind !== 'command') return [];
  try {
    const { kind, body } = decodeEnvelope(entry);
    if (kind === BATCH) return body as unknown[];
    return kind === COMMAND ? [body] : [];
  } catch {
    return [];
  }
}

/** Marks a text as code. Backticks in it are written as JSON would escape them. */
export const code = (text: string): string => `\`${text.replaceAll('`', '\\u0060')}\``;

export function entryText(entry: Entry, terms: Terms): string {
  const [first, ...others] = commandsOf(entry);
  if (first === undefined) return `entry ${entry.index}`;
  return code(terms.request(first)) + (others.length === 0 ? '' : ` and ${others.length} more`);
}

export function operationText({ f, input }: RecordedOperation, terms: Terms): string {
  return code(terms.call(f, input));
}

export function valueText(value: unknown, { show }: Terms, limit = VALUE): string {
  return value === undefined ? 'nothing' : clipped(show(value), limit);
}

/** Formats the first changes as `seq 6 → 7`. */
export function changesText(root: string, parts: readonly Part[], terms: Terms, most = 3): string {
  const texts = parts.slice(0, most).map(({ path, values: [before, after] }) => {
    return `${code(pathText(root, path))} ${valueText(before, terms)} → ${valueText(after, terms)}`;
  });
  return texts.join(', ') + (parts.length > most ? `, and ${parts.length - most} more` : '');
}

/** Compares two states: the parts that differ, and a few others that are nearest to them. */
export function comparisonOf(
  about: Pick<StateComparison, 'title' | 'labels'>,
  root: string,
  states: Part['values'],
  terms: Terms,
): StateComparison {
  const parts = compare(...states);
  const changed = parts.flatMap(({ isChanged }, at) => (isChanged ? [at] : [])).slice(0, MAX_ROWS);
  const distance = (at: number): number =>
    Math.min(parts.length, ...changed.map((one) => Math.abs(one - at)));
  const unchanged = parts
    .flatMap(({ isChanged }, at) => (isChanged ? [] : [at]))
    .sort((one, other) => distance(one) - distance(other))
    .slice(0, changed.length === 0 ? MAX_ROWS : MAX_UNCHANGED);
  const kept = new Set([...changed, ...unchanged].map((at) => parts[at]));
  const rows = parts
    .filter((part) => kept.has(part))
    .map(({ path, values: [one, other], isChanged }) => ({
      path: pathText(root, path),
      values: [valueText(one, terms, ROW), valueText(other, terms, ROW)] as const,
      isChanged,
    }));
  return { ...about, rows, leftOut: parts.length - rows.length };
}
