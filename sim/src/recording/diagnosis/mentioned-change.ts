/**
 * When a user's rule fails, guesses from its error message which part of the members' state is at
 * fault. A number in the message may be an index that counts from 0 or from 1, or no index at all.
 * So a number counts as an index only if the members named in the message differ there.
 */
import { isSame, type Part, type Path, valueAt } from '../../values/compare.ts';
import type { RecordingHeader } from '../format/recording.ts';
import { bestMatches, fieldsIn, fieldValue, mentions, numbersAfter } from '../subject/matcher.ts';
import type { ProtocolLog, ProtocolStep } from './protocol-log.ts';
import { touches } from './protocol-steps.ts';
import { keyIn, valueText } from './text.ts';

interface Candidate {
  readonly step: ProtocolStep;
  readonly path: Path;
  readonly score: number;
}

/** If a message has a number after one of these words, only such numbers count as list indexes. */
const INDEX_WORDS = ['index', 'slot', 'position', 'entry', 'instance'];
/** A number after one of these is no index. */
const TERM_WORDS = ['term', 'ballot', 'view', 'epoch', 'round'];
const MAX_FIELDS = 20;
/**
 * Parts of the state are ranked by how well they match the rule's error message. A part gets this
 * score if the message mentions its key, and 1 for each mentioned field, to break ties.
 */
const KEY = 100;

const isNumbered = (step: string): boolean => /^(\[|\.\w+\()"?\d+"?[\])]$/.test(step);
const positionIn = (step: string): number => Number(/^\[(\d+)\]$/.exec(step)?.[1]);

/**
 * Of the changes that the named members still hold, the latest one of which the sentence mentions
 * the most keys and values. Its path is cut after the last key that is mentioned.
 */
export function mentionedChange(log: ProtocolLog, header: RecordingHeader): Candidate | undefined {
  const { members } = header.about;
  const search = new Search(log, header.sentence!, members);
  const candidates = log.steps
    .filter(({ member }) => members.includes(member))
    .flatMap((step) => step.changes.flatMap((change) => search.candidate(step, change) ?? []));
  return bestMatches(candidates, ({ score }) => score).at(-1);
}

class Search {
  readonly #log: ProtocolLog;
  readonly #sentence: string;
  readonly #members: readonly string[];
  readonly #indexes: readonly number[];
  readonly #terms: readonly number[];
  readonly #cache: Parameters<typeof valueAt>[2] = new Map();

  constructor(log: ProtocolLog, sentence: string, members: readonly string[]) {
    this.#log = log;
    this.#sentence = sentence;
    this.#members = members;
    this.#indexes = INDEX_WORDS.flatMap((word) => numbersAfter(sentence.toLowerCase(), word));
    this.#terms = TERM_WORDS.flatMap((word) => numbersAfter(sentence.toLowerCase(), word));
  }

  candidate(step: ProtocolStep, { path: whole, values: [before, value] }: Part): Candidate | null {
    // In `n1 believes that n2 is dead`, the first name is not a key of n1's state.
    const keys = whole.filter(
      (one) => one !== `.${step.member}` && (this.#names(one) || this.#namesFromOne(one)),
    );
    if (keys.length === 0 || !isSame(value, this.#valueAt(step.member, whole))) return null;
    const path = whole.slice(0, whole.indexOf(keys.at(-1)!) + 1);
    const score = KEY * (keys.length + Number(mentions(this.#sentence, valueText(value))));
    // `entry 5 of term 3` is about that entry, and not about the member's `term`.
    if (!path.some(isNumbered)) return this.#indexes.length > 0 ? null : { step, path, score };

    const values = this.#members.map((member) => this.#valueAt(member, path));
    const isCompared = values.length > 1;
    if (isCompared && !this.#differ(path, values)) return null;
    const fields = this.#mentionedFields([...values, before], path);
    if (keys.every((one) => this.#names(one))) return { step, path, score: score + fields };

    // This path matches only if the rule's message counts indexes from 1. A message usually names
    // the first index at which logs differ, so that is likely if the members already differ here.
    // If there is only one member to look at, the message must also mention a value at this path.
    if (!isCompared && fields === 0) return null;
    const bias = isCompared && this.#indexes.length > 0 ? 0.5 : -0.5;
    return { step, path, score: score + fields + bias };
  }

  #valueAt(member: string, path: Path): unknown {
    return valueAt(this.#log.stateOf(member), path, this.#cache);
  }

  #names(step: string): boolean {
    const position = positionIn(step);
    return position >= 0 ? this.#hasIndex(position) : mentions(this.#sentence, keyIn(step));
  }

  #namesFromOne(step: string): boolean {
    const position = positionIn(step);
    return position >= 0 && this.#hasIndex(position + 1);
  }

  #hasIndex(index: number): boolean {
    const indexes = this.#indexes;
    if (indexes.length > 0) return indexes.includes(index);
    return !this.#terms.includes(index) && mentions(this.#sentence, String(index));
  }

  /**
   * Whether the members' values at `path` differ. If none has a value there, they count as
   * different if different types of input removed it.
   */
  #differ(path: Path, values: readonly unknown[]): boolean {
    if (values.some((one) => one !== undefined))
      return values.some((one) => !isSame(one, values[0]));
    const causes = this.#members.flatMap((member) => {
      const last = this.#log.steps.findLast((one) => one.member === member && touches(one, path));
      if (last === undefined) return [];
      return last.input.type === 'Receive' ? last.input.message.type : last.input.type;
    });
    return new Set(causes).size > 1;
  }

  /**
   * Counts the numbers and strings in `values` that the rule's message mentions, except the index.
   */
  #mentionedFields(values: readonly unknown[], path: Path): number {
    const fields = values.flatMap((value) => fieldsIn(value, keyIn(path.at(-1)!), MAX_FIELDS));
    const isMentioned = (field: string): boolean =>
      mentions(this.#sentence, field) ||
      (mentions(this.#sentence, fieldValue(field)) && !this.#indexes.includes(+fieldValue(field)));
    return Math.min(MAX_FIELDS, [...new Set(fields)].filter(isMentioned).length);
  }
}
