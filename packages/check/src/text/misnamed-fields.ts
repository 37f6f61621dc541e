/**
 * Finds outputs and times that a history gives under another name. Unknown fields are ignored, so
 * such a history would otherwise pass without its results or in the wrong order.
 */
import type { HistoryError } from '../pairing.ts';
import type { Node } from './node.ts';
import { exactTime, type Time } from './time.ts';

const LIKE_VALUE = /^(values?|val|v|outputs?|out|results?|res|response|returns?|returned|ret)$/i;
const LIKE_TIME = /^(time|time[_-]?(stamp|[mnu]s)|ts|t|date|at)$/i;

type Named = readonly [name: string, node: Node];

export class MisnamedFields {
  #hasOutputs = false;
  #hasTimes = false;
  /** The first field of an `ok` event that looks like its output. */
  #output: Named | undefined;
  /** The first field that looks like a time, and is earlier than the one before it. */
  #earlyTime: Named | undefined;
  readonly #lastTimes = new Map<string, Time>();

  /** Takes an event's known fields, and those that the format does not define. */
  add(isOk: boolean, known: { value?: Node; time?: Node }, unknown: readonly Named[]): void {
    this.#hasOutputs ||= isOk && known.value !== undefined;
    this.#hasTimes ||= known.time !== undefined;
    for (const field of unknown) {
      if (!this.#hasOutputs && isOk && LIKE_VALUE.test(field[0])) this.#output ??= field;
      if (!this.#hasTimes && LIKE_TIME.test(field[0])) this.#addTime(field);
    }
  }

  #addTime(field: Named): void {
    const [name, node] = field;
    const [last, time] = [this.#lastTimes.get(name), exactTime(node)];
    if (time === null) return;
    if (last?.kind === time.kind && time.value < last.value) this.#earlyTime ??= field;
    this.#lastTimes.set(name, time);
  }

  /** A field counts only if no event has the proper one. Times in the lines' order do no harm. */
  errors(): HistoryError[] {
    const errors: HistoryError[] = [];
    const refuse = ([name, { place }]: Named, why: string, proper: string): void => {
      const sentence = `${why}, and the field ${name} is ignored: rename it to ${proper}`;
      errors.push({ code: 'MISSING_FIELD', sentence, position: null, ...place });
    };
    if (!this.#hasOutputs && this.#output) refuse(this.#output, 'no ok event has a value', 'value');
    if (!this.#hasTimes && this.#earlyTime)
      refuse(this.#earlyTime, 'the lines seem to be out of order, but no event has a time', 'time');
    return errors;
  }
}
