/** Rules about terms, votes and who may lead. */
import { msg } from '../../violations/text.ts';
import { NOTHING_TO_CHECK } from '../protocol.ts';
import { durableOf } from './description.ts';
import { type LogRule, listed, type Running } from './log-rule.ts';

/** A term in memory may fall at a crash, so a member is bound only by what it has sent. */
export const termsRise: LogRule = {
  definition:
    "A member's term does not fall while it runs, nor ever below one that it has sent, which is durable by then.",
  needs: ['term'],
  watch() {
    const highest = new Map<string, { readonly term: number; readonly what: string }>();
    return {
      onSent({ name, view, now: { described } }, { to, message, term }) {
        if (term <= (highest.get(name)?.term ?? -Infinity)) return undefined;
        const what = `${message.type} of term ${term} to ${to}`;
        highest.set(name, { term, what });
        if (described.durable === undefined || view.hasLostRecords?.()) return undefined;
        const disk = durableOf(described, view.records);
        if (!('term' in disk) || (disk.term ?? 0) >= term) return undefined;
        const stored = disk.term === undefined ? 'no term' : `term ${disk.term}`;
        return msg`${{ name }} sends ${what}, but its disk has ${stored}`;
      },
      onStep({ name, view, now: { term }, before }) {
        if (before === null && view.hasLostRecords?.()) highest.delete(name);
        if (before !== null && term < before.term)
          return msg`${{ name }} goes back from term ${before.term} to term ${term}`;
        const sent = highest.get(name);
        if (sent === undefined || !(term < sent.term)) return undefined;
        return msg`${{ name }} is in term ${term}, although it has sent ${sent.what}`;
      },
    };
  },
};

export const oneLeader: LogRule = {
  definition: 'At most one member leads in a term.',
  needs: ['term', 'leads'],
  watch() {
    const leaders = new Map<number, string>();
    return {
      onElected({ name, now: { term } }) {
        const first = leaders.getOrInsert(term, name);
        if (first === name) return undefined;
        return msg`${{ name }} leads in term ${term}, in which ${{ name: first }} has led before`;
      },
    };
  },
};

export const votes: LogRule = {
  definition:
    'A member votes for one member in a term, even across a restart, and a leader has the votes of a quorum.',
  needs: ['messageTerm', 'isVote'],
  watch({ ledger }) {
    /** By term and voter. */
    const cast = new Map<number, Map<string, string>>();
    const castIn = (term: number): Map<string, string> =>
      cast.getOrInsertComputed(term, () => new Map());
    return {
      onVote({ name }, { to, term }) {
        const first = castIn(term).getOrInsert(name, to);
        if (first === to) return undefined;
        return msg`${{ name }} votes for ${{ name: to }} in term ${term}, in which it has voted for ${first === name ? 'itself' : first}`;
      },
      onElected({ name, now: { term, voters }, before }) {
        const all = castIn(term);
        all.getOrInsert(name, name);
        // The leader of the very first term may be fixed in advance.
        if (!(term > ledger.lowestTerm)) return NOTHING_TO_CHECK;
        const votedFor = (voter: string): boolean => all.get(voter) === name;
        if ([voters, before?.voters].some((one) => one?.mayElect(votedFor))) return undefined;
        const names = [...all.keys()].filter(votedFor).sort();
        return msg`${{ name }} leads in term ${term} with the votes of ${listed(names)}, which is no quorum of ${String(voters)}`;
      },
    };
  },
};

/** Where a log ends. */
interface End {
  readonly index: number;
  readonly term: number;
}

/** Null if its term is unknown. */
function endOf(member: Running): End | null {
  const { last: index, now } = member;
  const isEmpty = index < now.first && index <= 0;
  const term = isEmpty ? -Infinity : member.termAt(index);
  return term === undefined ? null : { index, term };
}

const isNewer = (one: End, other: End): boolean =>
  one.term === other.term ? one.index > other.index : one.term > other.term;

const endText = ({ index, term }: End): string =>
  term === -Infinity ? 'is empty' : `ends with entry ${index} of term ${term}`;

export const upToDateVotes: LogRule = {
  definition: 'A member votes only for a candidate whose log is at least as up to date as its own.',
  needs: ['term', 'leads', 'log', 'entryTerm', 'messageTerm', 'isVote'],
  watch() {
    /** By member and term: where its log ended when it entered that term. */
    const ends = new Map<string, End | null>();
    const led = new Set<number>();
    return {
      onStep(member) {
        const { name, now, before } = member;
        if (now.leads) led.add(now.term);
        if (now.term === before?.term) return NOTHING_TO_CHECK;
        const [key, end] = [`${name} ${now.term}`, endOf(member)];
        // A candidate that restarts may have lost entries that it has claimed.
        const first = ends.get(key);
        if (first === undefined || end === null || (first && isNewer(end, first)))
          ends.set(key, end);
        return NOTHING_TO_CHECK;
      },
      onVote(member, { to, term }) {
        // A vote waits for the disk, and meanwhile a leader may have changed the voter's log.
        if (led.has(term) || member.now.term !== term) return NOTHING_TO_CHECK;
        const [own, other] = [endOf(member), ends.get(`${to} ${term}`)];
        if (!own || !other) return NOTHING_TO_CHECK;
        if (!isNewer(own, other)) return undefined;
        return msg`${member} votes for ${{ name: to }} in term ${term}, although its own log ${endText(own)}, and that of ${to} ${endText(other)}`;
      },
    };
  },
};
