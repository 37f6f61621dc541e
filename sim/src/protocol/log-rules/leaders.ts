/** Rules for protocols whose leader has the whole log before it leads. Paxos breaks them. */
import { NOTHING_TO_CHECK } from '../protocol.ts';
import { lossText } from './entries.ts';
import { type Commit, entryText } from './ledger.ts';
import { atIndex, type Finding, type LogRule } from './log-rule.ts';
import type { TrackedMember } from './member.ts';

/** A log that has these newest commits has the older ones too, or breaks `agreement`. */
const NEWEST_COMMITS = 64;

function lacks(member: TrackedMember, { entry, term, seen }: Commit): Finding {
  const { name, now } = member;
  if (!now?.leads || !(now.term >= term) || member.has(entry)) return undefined;
  return atIndex(
    entry.index,
    `${name} leads in term ${now.term} without ${entryText(entry)}, which ${seen.member} has committed in term ${term}`,
  );
}

export const leaderCompleteness: LogRule = {
  definition: 'A leader has every entry that was committed in an earlier term.',
  needs: ['term', 'leads', 'log', 'commit'],
  watch: ({ ledger, members }) => ({
    onElected: (member) =>
      ledger
        .newestCommits(NEWEST_COMMITS)
        .map((commit) => lacks(member, commit))
        .find(Boolean),
    // A deposed leader may still commit.
    onFirstCommit: (_, commit) => members.map((member) => lacks(member, commit)).find(Boolean),
  }),
};

export const leaderAppendOnly: LogRule = {
  definition: 'A leader never replaces or drops an entry of its log.',
  needs: ['term', 'leads', 'log'],
  watch: () => ({
    onChange(member, change) {
      const { before, after, isLate } = change;
      if (!member.keptLeading || isLate) return NOTHING_TO_CHECK;
      if (before === undefined || before.value === after?.value) return undefined;
      return atIndex(
        change.index,
        `${member.name} ${lossText(change)} while it leads in term ${member.now.term}`,
      );
    },
  }),
};

export const commitOwnTerm: LogRule = {
  definition: 'A leader commits earlier entries only together with one of its own term.',
  needs: ['term', 'leads', 'log', 'commit', 'entryTerm'],
  watch: () => ({
    onFirstCommit({ name, now: { leads, term, commit } }, { entry }) {
      if (!leads || entry.index !== commit || entry.term === undefined) return NOTHING_TO_CHECK;
      if (entry.term === term) return undefined;
      return atIndex(
        entry.index,
        `${name} leads in term ${term}, and commits ${entryText(entry)} without one of its own term`,
      );
    },
  }),
};
