/**
 * The longest files first, so that no worker is left with one of them at the end. Vitest does so
 * itself where it has run before; in a fresh clone it knows only how long their texts are, and
 * those that start processes are short.
 */
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/**
 * More than ten seconds by `npm test` on two cores; the order is the only thing that depends on it.
 */
const LONG = `
  docs/pages seedraft/config seedraft/findings seedraft/command programs/findings
  seedraft/upgrade seedraft/recipes examples/examples seedraft/shrink examples/shop
  programs/services scenarios/files seedraft/disaster seedraft/cluster-up deploy/campaigns
  seedraft/chaos seedraft/moves programs/members viewer/page testing/testing examples/seats
  explore/twin seedraft/explain api/attacks seedraft/one-set-of-settings seedraft/figures-door
  seedraft/s3-command node/join node/processes seedraft/kubernetes seedraft/backup-schedule
  node/silent-links api/resp-killed api/compat rows/state-on-disk node/cluster check/search
  client/tickets seedraft/limits node/clients explore/mutants store/level-crash kv/disk
`
  .trim()
  .split(/\s+/);

const rankOf = ({ moduleId }: TestSpecification): number => {
  const rank = LONG.findIndex((name) => moduleId.endsWith(`/test/${name}.test.ts`));
  return rank < 0 ? LONG.length : rank;
};

export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).toSorted((one, other) => rankOf(one) - rankOf(other));
  }
}
