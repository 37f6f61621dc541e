/**
 * Messages that know what they mention. A rule writes `${ref.term(term)}` into a `msg` template,
 * which both prints the term and records it in the subject. So the words and the fields come from
 * one expression and cannot drift apart, and explanations never have to parse the words.
 */
import type { Configuration, Index, MemberId, Term } from '../../../packages/core/src/index.ts';

/** Identifies client operations by id, by session and sequence, or by position in the history. */
export type OperationRef =
  | { readonly id: number }
  | { readonly sessionId: number; readonly sequence: number }
  | { readonly invoked: number };

/** What a message is about, in the order of first mention. */
export interface ViolationSubject {
  /** Names, such as `n1`. */
  readonly members: readonly string[];
  readonly terms: readonly Term[];
  readonly indexes: readonly Index[];
  readonly operations: readonly OperationRef[];
  /** The member whose store, or use of its store, has broken the rule. */
  readonly store?: string;
}

const distinct = <T>(all: readonly T[]): T[] => (all.length < 2 ? all.slice() : [...new Set(all)]);

/** A message, or a part of one, together with its subject. */
export class Text {
  readonly subject: ViolationSubject;
  readonly #words: string;

  constructor(words: string | number, subject: Partial<ViolationSubject> = {}) {
    const { members = [], terms = [], indexes = [], operations = [], store } = subject;
    this.#words = String(words);
    this.subject = {
      members: distinct(members),
      // Term 0 and index 0 stand for "none", and -1 for "unknown".
      terms: distinct(terms).filter((term) => term > 0),
      indexes: distinct(indexes).filter((index) => index > 0),
      operations,
      ...(store !== undefined && { store }),
    };
  }

  toString(): string {
    return this.#words;
  }
}

/** A member prints as its name. Plain strings and numbers are not part of the subject. */
export type Part = Text | { readonly name: string } | string | number;

/** The tag for message templates: msg`${member} leads term ${ref.term(term)}`. */
export function msg(words: TemplateStringsArray, ...parts: readonly Part[]): Text {
  const all: Part[] = [];
  for (let at = 0; at < words.length; at += 1) all.push(words[at]!, parts[at] ?? '');
  return join(all, '');
}

/**
 * Joins parts like `Array.join`, and collects the members, terms, indexes and operations that they
 * mention. This must be fast, because it runs for every injected fault.
 */
export function join(parts: readonly Part[], separator = ', '): Text {
  const members: string[] = [];
  const terms: Term[] = [];
  const indexes: Index[] = [];
  const operations: OperationRef[] = [];
  let store: string | undefined;
  const words = parts.map((part) => {
    if (typeof part !== 'object') return String(part);
    const text = toText(part);
    const { subject } = text;
    for (const member of subject.members) members.push(member);
    for (const term of subject.terms) terms.push(term);
    for (const index of subject.indexes) indexes.push(index);
    for (const operation of subject.operations) operations.push(operation);
    store ??= subject.store;
    return text.toString();
  });
  const merged = { members, terms, indexes, operations, ...(store !== undefined && { store }) };
  return new Text(words.join(separator), merged);
}

function toText(part: Part): Text {
  if (part instanceof Text) return part;
  return typeof part === 'object' ? new Text(part.name, { members: [part.name] }) : new Text(part);
}

/** The things that a message can mention. */
export const ref = {
  /** Prints `n1`, or `nobody` for id 0. */
  member: (id: MemberId): Text => toText(id === 0 ? 'nobody' : { name: `n${id}` }),

  members: (ids: readonly MemberId[]): Text =>
    ids.length === 0 ? ref.member(0) : join(ids.map(ref.member)),

  /** Prints `{n1, n2, n3}`, then the old voters if it is joint, then learners after a plus. */
  configuration: ({ members, outgoing }: Configuration): Text => {
    const [voters = [], learners = []] = ['voter', 'learner'].map((wanted) =>
      members.filter(({ role }) => role === wanted).map(({ id }) => id),
    );
    const joint = outgoing === null ? '' : msg` joint with {${ref.members(outgoing)}}`;
    const more = learners.length === 0 ? '' : msg` + ${ref.members(learners)}`;
    return msg`{${ref.members(voters)}}${joint}${more}`;
  },

  /** Prints `the store of n1`, or `label` if one is given. */
  store: (name: string, label = `the store of ${name}`): Text =>
    new Text(label, { members: [name], store: name }),

  term: (term: Term): Text => new Text(term, { terms: [term] }),

  index: (index: Index): Text => new Text(index, { indexes: [index] }),

  /** Prints `7@3`: the entry at index 7, of term 3. */
  entry: (index: Index, term: Term): Text => msg`${ref.index(index)}@${ref.term(term)}`,

  /** Prints `operation 12`, or `label` if one is given. */
  operation: (id: number, label = `operation ${id}`): Text =>
    new Text(label, { operations: [{ id }] }),

  /** Prints `session 5, sequence 8`, and stands for the operations that were sent under it. */
  command: (sessionId: number, sequence: number): Text =>
    new Text(`session ${sessionId}, sequence ${sequence}`, {
      operations: sessionId > 0 ? [{ sessionId, sequence }] : [],
    }),
};
