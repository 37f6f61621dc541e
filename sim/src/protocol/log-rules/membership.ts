/** Rules for protocols in which an entry changes the voters as soon as it is appended. */
import { msg } from '../../violations/text.ts';
import { NOTHING_TO_CHECK } from '../protocol.ts';
import { type Entry, entryText } from './ledger.ts';
import { atIndex, type LogRule } from './log-rule.ts';

export const votersInUse: LogRule = {
  definition: "A member's voters are those of the newest such entry in its log or snapshot.",
  needs: ['log', 'commit', 'voters', 'entryVoters'],
  watch({ ledger }) {
    const committed: Entry[] = [];
    /** A member that joins later begins with other voters than the founders. */
    const initial = new Set<string>();
    const begun = new Set<string>();
    return {
      onFirstCommit(_, { entry }) {
        if (entry.voters !== undefined) committed.push(entry);
        return NOTHING_TO_CHECK;
      },
      onStep({ name, now, voterEntries }) {
        const used = String(now.voters);
        const own = voterEntries.at(-1);
        const isInLog = own !== undefined && own.index >= now.first;
        if (!isInLog && ledger.hasGaps) return NOTHING_TO_CHECK;
        const newest = isInLog ? own : committed.findLast(({ index }) => index < now.first);
        if (newest !== undefined) {
          if (newest.voters === used) return undefined;
          return atIndex(
            newest.index,
            `${name} uses the voters ${used}, but its ${entryText(newest)} has ${newest.voters}`,
          );
        }
        if (!begun.has(name)) initial.add(used);
        begun.add(name);
        if (initial.has(used)) return NOTHING_TO_CHECK;
        return msg`${{ name }} uses the voters ${used}, but its log has no entry that names them`;
      },
    };
  },
};

export const oneChange: LogRule = {
  definition: 'A leader changes the voters only when the previous change is committed.',
  needs: ['leads', 'log', 'commit', 'entryVoters'],
  watch: ({ ledger }) => ({
    onChange(member, { index, after }) {
      if (after?.voters === undefined || !member.keptLeading) return NOTHING_TO_CHECK;
      const previous = member.voterEntries.findLast((entry) => entry.index < index);
      const committed = Math.max(ledger.committed, member.now.commit);
      if (previous === undefined || previous.index <= committed) return undefined;
      return atIndex(
        previous.index,
        `${member.name} changes the voters in ${entryText(after)}, but the change in ${entryText(previous)} is not committed`,
      );
    },
  }),
};
