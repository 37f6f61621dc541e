/** The rule that a committed entry is on a quorum: of disks, or without `durable` of memories. */
import { NOTHING_TO_CHECK } from '../protocol.ts';
import { durableOf, type LogContents, type LogMember } from './description.ts';
import { type Commit, type Entry, entryText } from './ledger.ts';
import {
  atIndex,
  type Cluster,
  type Finding,
  type Hooks,
  type LogRule,
  listed,
  type Running,
} from './log-rule.ts';
import { holds, type TrackedMember } from './member.ts';
import type { Voters } from './voters.ts';

/** How many of the newest commits are checked again after a write, and after a crash. */
const NEWEST = { write: 4, crash: 64 } as const;

/** Who had a committed entry when that was last counted, and among which voters. */
interface Count {
  holders: readonly string[];
  readonly voters: Voters;
}

class Durability implements Hooks {
  readonly #cluster: Cluster;
  readonly #counts = new Map<Commit, Count>();
  /** The voters among which a premature commit was counted. */
  readonly #premature = new Map<Entry, Voters>();
  /** Of members without a disk: their descriptions before each loss of memory. */
  readonly #forgotten = new Map<TrackedMember, LogMember[]>();
  /** By member: the next old commit to check again. */
  readonly #nextOld = new Map<TrackedMember, number>();
  /** The disks as they are during one step of one member. */
  readonly #disks = new Map<TrackedMember, LogContents<unknown>>();
  #disksOf = { member: '', steps: 0 };

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** A member may count its own pending write, as long as all that it says waits for that write. */
  isPremature(member: Running, entry: Entry): boolean {
    if (!member.isQuiet || member.described!.durable === undefined) return false;
    this.#readDisksAt(member);
    if (this.#holds(member, { entry })) return false;
    const holders = this.#namesOf((one) => this.#holds(one, { entry }));
    const all = this.#votersOf(member, entry);
    if (all.some((voters) => isQuorum(voters, holders))) return false;
    const waiting = all.find((voters) => isQuorum(voters, [...holders, member.name]));
    if (waiting !== undefined) this.#premature.set(entry, waiting);
    return waiting !== undefined;
  }

  onFirstCommit(member: Running, commit: Commit): Finding {
    const { name, now } = member;
    // Members may begin with the same committed entries, and the others have not started yet.
    if (member.isNew) return NOTHING_TO_CHECK;
    this.#readDisksAt(member);
    // An acknowledgement counts even if its sender has lost its memory since.
    const holders = this.#namesOf(
      (one) =>
        this.#holds(one, commit) ||
        (this.#forgotten.get(one) ?? []).some((old) => holds(old, old, commit.entry)),
    );
    const voters = this.#votersOf(member, commit.entry).find((one) => isQuorum(one, holders));
    this.#counts.set(commit, { holders, voters: voters ?? now.voters });
    if (voters !== undefined) return undefined;
    return atIndex(
      commit.entry.index,
      `${name} commits ${entryText(commit.entry)}, but ${whereText(member, holders, now.voters)}`,
    );
  }

  onPersisted(member: Running): Finding {
    if (member.described!.durable === undefined) return NOTHING_TO_CHECK;
    const { ledger } = this.#cluster;
    const next = this.#nextOld.get(member) ?? 0;
    this.#nextOld.set(member, next >= ledger.committed ? 0 : next + 1);
    const old = [next, member.now.compacted].flatMap((index) => ledger.commits.get(index) ?? []);
    return this.#recount(member, [...old, ...ledger.newestCommits(NEWEST.write)], 'after a write');
  }

  onForgetting(member: Running): Finding {
    const { described } = member.now;
    if (described.durable !== undefined)
      return this.#recount(member, this.#cluster.ledger.newestCommits(NEWEST.crash), 'at a crash');
    this.#forgotten.getOrInsert(member, []).push(described);
    return NOTHING_TO_CHECK;
  }

  onRecovered(member: Running): Finding {
    const commits = this.#cluster.ledger.newestCommits(NEWEST.crash);
    return this.#recount(member, commits, 'in its recovery');
  }

  /** Counts again those of the commits that the member had, and has lost. */
  #recount(member: TrackedMember, commits: readonly Commit[], when: string): Finding {
    this.#disks.clear();
    this.#disksOf = { member: '', steps: 0 };
    for (const commit of commits) {
      const count = this.#counts.get(commit);
      if (!count?.holders.includes(member.name) || this.#holds(member, commit)) continue;
      // A member without a disk gets its entries back before it takes part again.
      const mayRecover = (one: TrackedMember): boolean =>
        one.now === null && one.described?.durable === undefined;
      const holders = this.#namesOf((one) => mayRecover(one) || this.#holds(one, commit));
      count.holders = holders;
      // Those who are no voters any more may drop it.
      const { voters } = this.#cluster.ledger;
      if (isQuorum(count.voters, holders) || isQuorum(voters, holders)) continue;
      return atIndex(
        commit.entry.index,
        `${member.name} loses the committed ${entryText(commit.entry)} ${when}, so ${whereText(member, holders, count.voters)}`,
      );
    }
    return commits.length > 0 ? undefined : NOTHING_TO_CHECK;
  }

  /** The voters may change in the step that commits, and while the commit is premature. */
  #votersOf({ now, before }: Running, entry: Entry): Voters[] {
    return [now.voters, before?.voters, this.#premature.get(entry)].filter((one) => !!one);
  }

  #readDisksAt({ name, steps }: TrackedMember): void {
    if (this.#disksOf.member !== name || this.#disksOf.steps !== steps) this.#disks.clear();
    this.#disksOf = { member: name, steps };
  }

  #holds(member: TrackedMember, { entry }: Pick<Commit, 'entry'>): boolean {
    const { described, view } = member;
    if (described?.durable === undefined) return member.has(entry);
    // The protocol allows this loss by `mayLose`, and the member may have acknowledged before it.
    if (view.hasLostRecords?.()) return true;
    const disk = this.#disks.getOrInsertComputed(member, () => durableOf(described, view.records));
    return disk.log === undefined
      ? member.has(entry) || member.now === null
      : holds(described, disk, entry);
  }

  #namesOf(counts: (member: TrackedMember) => boolean): string[] {
    return this.#cluster.members.filter(counts).map(({ name }) => name);
  }
}

const isQuorum = (voters: Voters | null | undefined, names: readonly string[]): boolean =>
  voters?.mayCommit((name) => names.includes(name)) === true;

function whereText(member: TrackedMember, holders: readonly string[], voters: Voters): string {
  const place = member.described?.durable === undefined ? 'in the log' : 'on the disk';
  return `it is ${place} of ${listed(holders)}, which is no quorum of ${voters}`;
}

export const durability: LogRule = {
  definition: 'A committed entry is on a quorum of the voters, and stays there.',
  needs: ['log', 'commit', ['durable', 'voters', 'quorum']],
  watch: (cluster) => new Durability(cluster),
};
