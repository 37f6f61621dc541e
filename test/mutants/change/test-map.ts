/**
 * Says where the tests of each part of the source are. A key is the beginning of a source file's
 * path without `packages/` and `src/`, and its value lists beginnings of paths in `test/`. All keys
 * that match a file apply to it, and a longer key counts for more.
 */
export const TEST_MAP: Readonly<Record<string, string>> = {
  'api/': 'api/ server/machines/ server/compat',
  'basics/': 'basics/ support/frames seedraft/cli/arguments',
  'chaos/': 'chaos/',
  'check/': 'check/',
  'client/': 'client/ wire/client node/clients',
  'codec/': 'codec/ machine/realms',
  'core/': 'core/ known-answers/',
  'kv/': 'kv/ client/kv-methods api/resp',
  'machine/': 'machine/ replica/table- testbed/machine/ testbed/search/ server/machines/',
  'node/': 'node/ server/',
  'programs/': 'programs/',
  'programs/kernel/': 'programs/tcp programs/udp programs/bandwidth',
  'programs/run/races/': 'programs/races/',
  'programs/servers/': 'programs/servers/',
  'programs/shims/fs/': 'programs/fs/',
  'programs/shims/level/': 'programs/level/',
  'protocol/': 'protocol/ examples/multi-paxos',
  'replica/': 'replica/ known-answers/ sim/proofs/',
  'seedraft/': 'seedraft/',
  'seedraft/cli/': 'seedraft/cli/ docs/cli testbed/',
  'seedraft/dev/': 'seedraft/dev/',
  'server/': 'server/ seedraft/cli/commands/ deploy/',
  'server/archive/': 'server/archive/',
  'sim/': 'sim/ known-answers/ testbed/',
  'sim/disk/': 'sim/disk/',
  'sim/explore/': 'sim/explore/',
  'sim/faults/': 'sim/faults/ sim/proofs/faults programs/proofs/faults',
  'sim/plan/': 'sim/plan/ known-answers/',
  'sim/properties/': 'sim/properties/ sim/proofs/',
  'sim/protocol/': 'sim/protocol sim/own',
  'sim/recording/': 'sim/recording/ testbed/explain viewer/model',
  'sim/scenario/': 'sim/scenarios/ testbed/scenario-input testbed/machine/scenario',
  'sim/shrink/': 'testbed/shr testbed/findings testbed/machine/findings',
  'sim/values/': 'sim/values',
  'store/': 'store/ sim/disk/ node/rows/',
  'support/': 'support/ testbed/config seedraft/cli/',
  'testbed/': 'testbed/ seedraft/cli/command',
  'testbed/errands/': 'testbed/warm-worker testbed/findings',
  'testbed/campaign/': 'testbed/campaign testbed/runner testbed/tally testbed/verdict',
  'testbed/config/': 'testbed/config',
  'testbed/corpus/': 'testbed/corpus testbed/shards deploy/campaigns',
  'testbed/endless/': 'testbed/watch testbed/verdicts testbed/machine/slow-handlers',
  'testbed/histories/': 'check/command seedraft/cli/commands/testbed',
  'testbed/init/': 'seedraft/cli/init deploy/campaigns',
  'testbed/machine/': 'testbed/machine/ testbed/search/',
  'testbed/programs/': 'programs/',
  'testbed/report/': 'testbed/report. viewer/',
  'testbed/reporters/': 'testbed/reporters testbed/verdict testbed/findings testbed/search/command',
  'testbed/run-folder/': 'testbed/run-folder programs/run-folder released/run-folder',
  'testbed/shrink/': 'testbed/shr testbed/findings',
  'testbed/steering/': 'testbed/steering',
  'testbed/testing/': 'testbed/testing/ testbed/search/test-machine',
  'wire/': 'wire/ sim/frames',
};

/** Returns the keys that match the source file, the shortest first. */
export const keysOf = (file: string): string[] =>
  Object.keys(TEST_MAP)
    .filter((key) => file.replace(/^packages\/|(?<=\/)src\//g, '').startsWith(key))
    .sort((one, other) => one.length - other.length);

export const prefixesOf = (key: string): string[] =>
  TEST_MAP[key]!.split(' ').map((prefix) => `test/${prefix}`);
