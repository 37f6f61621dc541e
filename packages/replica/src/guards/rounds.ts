/** What follows from the digests that the members had at one index. */
import { type Configuration, isVoterIn, type MemberId } from '../../../core/src/index.ts';
import type { StateDigest } from '../contract/messages.ts';

export type Report = Pick<StateDigest, 'version' | 'digest' | 'check' | 'isAccepted' | 'results'>;
export type Round = ReadonlyMap<MemberId, Report>;

/** The digest of a member that has none at the index of the round. */
export const NO_DIGEST = '0000000000000000';

export const votersIn = (configuration: Configuration): readonly MemberId[] =>
  configuration.members.map(({ id }) => id).filter((id) => isVoterIn(configuration, id));

/** The digest of a majority of the voters, among the reports that count; or null. */
export function majorityIn(
  round: Round,
  configuration: Configuration,
  counts: (report: Report) => boolean,
): string | null {
  const digests = votersIn(configuration).map((id) => {
    const report = round.get(id);
    return report && counts(report) ? report.digest : undefined;
  });
  const isOfMajority = (digest: string | undefined): boolean =>
    digest !== undefined && 2 * digests.filter((one) => one === digest).length > digests.length;
  return digests.find(isOfMajority) ?? null;
}

/**
 * Chooses the member whose rows are to replace the corrupt ones of `self`, or returns 0.
 *
 * A passed check is not enough. A member that once received corrupt rows has computed its digest
 * from them, so it passes, and its copies would outvote a sound member. So the source must also
 * have the digest that `self` should have, or that of a majority, or that of all the other voters
 * whose rows have not failed.
 */
export function chooseSource(self: MemberId, round: Round, configuration: Configuration): MemberId {
  const passed = [...round].filter(([, { check }]) => check === 'passed');
  const majority = majorityIn(round, configuration, ({ check }) => check === 'passed');
  const others = votersIn(configuration).map((id) => round.get(id));
  const isUndisputed = (digest: string): boolean =>
    others.every((other) => other?.check === 'failed' || other?.digest === digest);

  const [source = 0] =
    passed.find(([, { digest }]) => digest === (majority ?? round.get(self)!.digest)) ??
    passed.find(([, { digest }]) => isUndisputed(digest)) ??
    [];
  return source;
}
