/**
 * Reduces the keys of Bull and BullMQ to their jobs. The events, markers and locks of a queue
 * depend on when its workers wake up, and say nothing about the service.
 */
import type { Row, RowChange } from './changes.ts';

const OF_QUEUE =
  /^(id|meta|events|marker|wait|waiting-children|active|paused|delayed|priority|prioritized|pc|completed|failed|stalled|stalled-check|limiter|repeat|(repeat|de|dn|metrics):.*)$/s;
const OF_JOB = /:(lock|logs|dependencies|processed|failed|unsuccessful)$/;

/**
 * A queue with a custom prefix is recognised by its key `meta`. The service may keep keys of its
 * own under that prefix. `read` returns the fields and values of a hash as one list.
 */
export function isBullKey(key: string, read: (key: string) => unknown): boolean {
  const hasFields = (name: string, ...fields: string[]): boolean => {
    const hash = read(name);
    return Array.isArray(hash) && fields.every((field) => hash.includes(field));
  };
  const isInQueue = ({ index }: RegExpExecArray): boolean =>
    hasFields(`${key.slice(0, index)}:meta`, 'opts.maxLenEvents') &&
    (OF_QUEUE.test(key.slice(index + 1)) || hasFields(key.replace(OF_JOB, ''), 'data', 'opts'));
  return key.startsWith('bull:') || [...key.matchAll(/:/g)].some(isInQueue);
}

function job(row: Row | null): Row | null {
  const { name, data, failedReason = null } = (row?.[''] ?? {}) as Row;
  return name === undefined || data === undefined ? null : { '': { name, data, failedReason } };
}

/** Returns no change for a hash that is not a job. */
export function jobChanges(change: RowChange): RowChange[] {
  const [before, after] = [job(change.before), job(change.after)];
  return before === null && after === null ? [] : [{ ...change, before, after }];
}
