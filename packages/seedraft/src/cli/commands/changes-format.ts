/** The lines that `seedraft changes` prints. */

import { isUtf8 } from 'node:buffer';
import { isDeepStrictEqual } from 'node:util';
import { isRecord } from '../../../../codec/src/index.ts';
import { toJson } from '../../../../machine/src/index.ts';
import type { Change } from '../../../../server/src/index.ts';
import { sanitizeJson } from '../../../../support/src/index.ts';
import { showDate } from '../shared/moment.ts';

const MAX_SHOWN = 120;

export function asJson({ date, ...change }: Change): string {
  return sanitizeJson(toJson({ time: showDate(date), ...change }));
}

export function asText(change: Change): string {
  const { date, index, table, namespace, key, cause, commands } = change;
  const head = `${showDate(date)}  entry ${index}`;
  if (change.change === 'command')
    return `${head}  ${shown(change.command)}${'input' in change ? ` ${shown(change.input)}` : ''}`;
  const subject = [change.change, table ?? namespace ?? '$fields', key === null ? '' : shown(key)];
  const by =
    cause === 'command'
      ? `by ${commands?.join(', ')}`
      : cause && `by ${cause === 'import' || cause === 'drop' ? 'rows ' : ''}${cause}`;
  return [head, subject.filter(Boolean).join(' '), difference(change), by]
    .filter(Boolean)
    .join('  ');
}

/** Of two objects only the fields that differ are shown. */
function difference(change: Change): string {
  const { before, after } = change;
  if (change.change === 'deadline') return '';
  if (isRecord(before) && isRecord(after)) {
    return Object.keys({ ...before, ...after })
      .filter((name) => !isDeepStrictEqual(before[name], after[name]))
      .map((name) => `${name}: ${shown(before[name])} -> ${shown(after[name])}`)
      .join(', ');
  }
  if (!('after' in change)) return 'before' in change ? `was ${shown(before)}` : '';
  return 'before' in change ? `${shown(before)} -> ${shown(after)}` : shown(after);
}

function shown(value: unknown): string {
  // Clients of Redis store their texts as bytes.
  if (value instanceof Uint8Array && isUtf8(value))
    return `bytes ${shown(Buffer.from(value).toString())}`;
  const text = value === undefined ? 'undefined' : JSON.stringify(toJson(value));
  return text.length > MAX_SHOWN ? `${text.slice(0, MAX_SHOWN)}...` : text;
}
