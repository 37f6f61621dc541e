/**
 * What each simulated subject offers to faults, at the most. A config may lack what has a remedy
 * here. Real processes have their offer in packages/chaos.
 */
import type { Need, Offer } from '../engine/needs.ts';

const SIMULATED: readonly Need[] = ['simulation', 'peers', 'pauses'];
const OF_CORES: readonly Need[] = ['types', 'elections', 'configurations', 'cores', 'raft'];
const OF_MEMBERS: readonly Need[] = [
  ...(['members', 'clients', 'files', 'loss', 'signals', 'dates'] as const),
  ...(['replacements', 'switches'] as const),
];

const USE_TABLES = 'name the config of such a definition with --config';

export const CLUSTER: Offer = {
  name: 'a cluster',
  has: [...SIMULATED, ...OF_CORES, ...OF_MEMBERS, 'tables'],
  remedies: { tables: USE_TABLES, switches: USE_TABLES },
};

export const BARE_CORES: Offer = {
  name: 'bare cores',
  has: [...SIMULATED, ...OF_CORES],
  remedies: Object.fromEntries(OF_MEMBERS.map((need) => [need, 'remove "bare: true"'])),
};

export const PROTOCOL: Offer = {
  name: 'a protocol',
  has: [...SIMULATED, 'protocol', 'types', 'clients', 'files', 'loss', 'signals'],
  remedies: { replacements: 'write amnesia to erase a disk' },
};

const OPTIONAL_IN_PROGRAMS: Offer['remedies'] = {
  clients: "add client: './client.ts' to the config",
  cores: 'add raft: true to the config',
  configurations: 'add a cluster() to the programs',
  replacements: 'add a cluster() to the programs',
  databases: 'add postgres() or redis() to the programs',
  replicas: 'add postgres() or redis() with replica: true to the programs',
};

export const PROGRAMS: Offer = {
  name: 'programs',
  has: [
    ...SIMULATED,
    ...(['programs', 'files', 'signals', 'dates', 'elections'] as const),
    ...(Object.keys(OPTIONAL_IN_PROGRAMS) as Need[]),
  ],
  remedies: OPTIONAL_IN_PROGRAMS,
};
