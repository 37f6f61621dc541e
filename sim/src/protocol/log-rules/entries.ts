/** Rules about entries: what is committed agrees and stays, and a term names one entry. */
import { copyOf } from '../../values/copy.ts';
import { shown } from '../../values/show.ts';
import { LogsDiffer, type SeenEntry } from '../../violations/conflict.ts';
import { hasValue } from '../logs-agree/committed.ts';
import { NOTHING_TO_CHECK } from '../protocol.ts';
import { Claims } from './claims.ts';
import { firstOf } from './description.ts';
import { type Entry, entryText, valueText } from './ledger.ts';
import { atIndex, type Finding, type LogRule, type Running } from './log-rule.ts';
import type { Change } from './member.ts';

export function seenAt({ name, steps, now }: Running, { index, value }: Entry): SeenEntry {
  const place = Array.isArray(now.described.log) ? index - firstOf(now.described) : index;
  return { member: name, steps, place, value: value.copy };
}

export const lossText = ({ before, after }: Change): string =>
  `${after === undefined ? 'drops' : 'replaces'} ${entryText(before!)}`;

export const agreement: LogRule = {
  definition: 'All members commit the same entry at an index, and none changes it.',
  needs: ['log', 'commit'],
  watch: ({ ledger }) => ({
    onCommit(member, { index, entry }) {
      if (entry === undefined)
        return atIndex(
          index,
          `${member.name} commits up to index ${member.now.commit}, but has no entry ${index}`,
        );
      const first = ledger.commits.get(index)!;
      if (first.entry.value === entry.value) return undefined;
      const entries = [first.seen, seenAt(member, entry)] as const;
      return new LogsDiffer('agreement', { index: `index ${index}`, entries });
    },
  }),
};

export const committedStays: LogRule = {
  definition:
    'A running member keeps an entry that it knows to be committed, or that was committed in its term or an earlier one.',
  needs: ['log', 'commit'],
  watch: ({ ledger }) => ({
    onChange(member, change) {
      const { index, before, after, isLate } = change;
      if (ledger.commits.size === 0) return NOTHING_TO_CHECK;
      const commit = ledger.commits.get(index);
      if (commit === undefined || before?.value !== commit.entry.value) return undefined;
      if (after?.value === before.value) return undefined;
      // A deposed leader may still overwrite what a later one has committed. Without terms in the
      // entries, an equal one in the commit's own term may be a client's earlier attempt.
      const { term } = member.now;
      const isOfLaterTerm =
        term > commit.highestTerm || (term === commit.highestTerm && before.term !== undefined);
      if (index > member.before!.commit && (isLate || !isOfLaterTerm)) return undefined;
      const who = commit.seen.member === member.name ? 'it' : commit.seen.member;
      return atIndex(index, `${member.name} ${lossText(change)}, which ${who} has committed`);
    },
  }),
};

export const ownTermStays: LogRule = {
  definition: 'A running member keeps the entries of its current term.',
  needs: ['log', 'term', 'entryTerm'],
  watch: ({ ledger }) => ({
    onChange({ name, now: { term } }, change) {
      const { index, before, after } = change;
      if ((before ?? after)!.term === undefined) return NOTHING_TO_CHECK;
      if (before?.term !== term) return undefined;
      // Paxos replaces a proposal by a later one, or by the chosen value.
      const isChosen = after?.value === ledger.commits.get(index)?.entry.value;
      if (after !== undefined && (isChosen || (after.term ?? term) >= term)) return undefined;
      return atIndex(index, `${name} ${lossText(change)}, although it is still in that term`);
    },
  }),
};

export const oneEntry: LogRule = {
  definition: 'Entries with the same index and term are equal.',
  needs: ['log', 'entryTerm'],
  watch({ ledger }) {
    const claims = new Claims<Entry, Entry>();
    return {
      onChange({ name }, { index, after }) {
        if (after?.term === undefined) return NOTHING_TO_CHECK;
        const oldestOfTerm = ledger.entriesAt(index).find(({ term }) => term === after.term)!;
        const { value: first, member } = claims.add(oldestOfTerm, after, name);
        if (first === after) return undefined;
        const who = member === name ? 'it' : member;
        return atIndex(
          index,
          `${name} has ${valueText(after)} as ${entryText(after)}, but ${who} had ${valueText(first)} as that entry`,
        );
      },
      onForgetting: ({ name }) => claims.forget(name),
    };
  },
};

/** By induction, logs are then identical up to an entry that they share. */
export const logMatching: LogRule = {
  definition: 'If two logs have an entry with the same index and term, they are equal up to it.',
  needs: ['log', 'entryTerm'],
  watch() {
    const previousTerms = new Claims<Entry, number>();
    function follows(member: Running, index: number): Finding {
      const [entry, term] = [member.entryAt(index), member.termAt(index - 1)];
      if (entry?.term === undefined || term === undefined) return undefined;
      const first = previousTerms.add(entry, term, member.name);
      if (first.value === term) return undefined;
      return atIndex(
        index,
        `${member.name} has ${entryText(entry)} after one of term ${term}, but ${first.member} had it after one of term ${first.value}`,
      );
    }
    return {
      onChange: (member, { index, after }) =>
        after?.term === undefined
          ? NOTHING_TO_CHECK
          : (follows(member, index) ?? follows(member, index + 1)),
      onCompaction: (member) => follows(member, member.now.first) ?? NOTHING_TO_CHECK,
      onForgetting: ({ name }) => previousTerms.forget(name),
    };
  },
};

export const snapshots: LogRule = {
  definition:
    'A snapshot covers only committed entries, agrees with them, and leaves no gap before the log.',
  needs: ['snapshot', 'commit'],
  watch({ ledger }) {
    const states = new Map<number, { readonly copy: unknown; readonly member: string }>();
    return {
      onCompaction(member) {
        const { name, now, before } = member;
        const { index = 0, term, value } = now.described.snapshot ?? {};
        if (now.first > index + 1)
          return atIndex(
            now.first - 1,
            `the log of ${name} begins at index ${now.first}, but its snapshot ends at ${index}`,
          );
        const earlier = before?.snapshot?.index ?? 0;
        if (index < earlier && member.last < earlier)
          return atIndex(
            earlier,
            `${name} goes back from a snapshot up to index ${earlier} to one up to ${index}`,
          );
        if (index <= 0) return NOTHING_TO_CHECK;

        const has = `${name} has a snapshot up to index ${index}`;
        if (index > ledger.committed)
          return atIndex(index, `${has}, which no member has committed`);
        const { entry } = ledger.commits.get(index) ?? {};
        if (term !== undefined && entry?.term !== undefined && term !== entry.term)
          return atIndex(index, `${has} of term ${term}, but ${entryText(entry)} was committed`);
        if (value === undefined) return undefined;
        const first = states.getOrInsertComputed(index, () => ({
          copy: copyOf(value),
          member: name,
        }));
        if (hasValue(value, first.copy)) return undefined;
        return atIndex(
          index,
          `${has} with ${shown(value, 120)}, but ${first.member} had ${shown(first.copy, 120)} there`,
        );
      },
    };
  },
};
