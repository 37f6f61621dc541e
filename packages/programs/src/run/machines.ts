/** The machines of a configuration, and the check of its shape. */
import { PROTOCOLS } from 'seedraft/api/protocols';
import type { ClusterDefinition, Files, ProgramsConfig, ServiceRules } from '../define.ts';
import type { MemberOptions } from './member.ts';

export interface Machine {
  readonly name: string;
  /** Its program, as the config names the file. */
  readonly file: string;
  /** The version that it runs until an operator restarts it. */
  readonly before?: string;
  readonly env: Readonly<Record<string, string>>;
  readonly files?: Files;
  /** It is a member of this cluster. */
  readonly member?: MemberOptions;
}

/** Stands for the program of a member in place of a file. */
export const MEMBER = 'a member of a cluster';

/** The machines that faults strike, in the order of a plan's members. */
export function machinesOf({ programs }: ProgramsConfig): readonly Machine[] {
  return Object.entries(programs).flatMap(([name, one]): Machine[] => {
    const count = one.kind === 'cluster' ? one.members : one.instances;
    const names = Array.from({ length: count }, (_, place) => `${name}-${place + 1}`);
    const both =
      one.kind === 'program'
        ? { file: one.file, env: one.env }
        : { file: MEMBER, env: {}, member: { cluster: name, names, definition: one } };
    const { before, files } = one;
    return names.map((machine) => ({
      name: machine,
      files,
      ...both,
      ...(before !== undefined && { before }),
    }));
  });
}

/** The machines of its clients. */
export function clientMachines({ client }: ProgramsConfig, count: number): readonly Machine[] {
  return Array.from({ length: count }, (_, place) => ({
    name: `client-${place + 1}`,
    file: client,
    env: {},
  }));
}

const MAX_MACHINES = 15;
const EARLIER: Readonly<Record<string, string>> = {
  cluster: "cluster({ before: '../earlier/node_modules/seedraft' })",
  program: "program('../shims/server.js', { before: '../earlier/server.js' })",
};
const KNOWN = [
  'programs',
  'client',
  'always',
  'eventually',
  'sometimes',
  'settles',
  'model',
  'scenarios',
];

/** Describes the error in a configuration's shape, with a remedy; null: none. */
export function validatePrograms(config: Readonly<Record<string, unknown>>): string | null {
  const { programs, client, settles, model } = config as Partial<ProgramsConfig>;
  const example = "programs: { shop: program('./src/server.ts') }";
  if (typeof programs !== 'object' || programs === null || Object.keys(programs).length === 0) {
    return `programs must name at least one program: ${example}`;
  }
  for (const [name, one] of Object.entries(programs)) {
    if (!/^[a-z][a-z0-9-]*$/.test(name) || name === 'client' || name === 'localhost') {
      return `programs.${name} cannot be a host name: use small letters, digits and hyphens, and neither client nor localhost`;
    }
    if (one?.before !== undefined && typeof one.before !== 'string') {
      return `programs.${name}: before must name an earlier version: ${EARLIER[one.kind] ?? example}`;
    }
    const strangest = Object.entries(one?.files ?? {}).find(([place]) => !place.startsWith('/'));
    if (strangest !== undefined) {
      return `programs.${name}: files names paths on the machine, which begin with /: '/${strangest[0].replace(/^[./]+/, '')}'`;
    }
    if (one?.kind === 'cluster') {
      const flaw = validateCluster(one);
      if (flaw !== null) return `programs.${name}: ${flaw}`;
      continue;
    }
    if (one?.kind !== 'program' || typeof one.file !== 'string') {
      return `programs.${name} must be a program: ${example}`;
    }
    if (!(Number.isInteger(one.instances) && one.instances >= 1)) {
      return `programs.${name}: instances must be a whole number from 1, not ${JSON.stringify(one.instances)}`;
    }
    const strange = Object.entries(one.env).find(([, value]) => typeof value !== 'string');
    if (strange !== undefined) {
      return `programs.${name}: env.${strange[0]} must be text: '${String(strange[1])}'`;
    }
  }
  const { length } = machinesOf({ programs, client: '' });
  if (length > MAX_MACHINES) {
    return `programs need ${length} machines, and a run has ${MAX_MACHINES} at most: lower instances`;
  }
  if (typeof client !== 'string') {
    return "client must name a file whose default export is a visit of a client: client: './client.ts'";
  }
  for (const kind of ['always', 'eventually', 'sometimes'] as const) {
    const flaw = validateRules(kind, config[kind]);
    if (flaw !== null) return flaw;
  }
  if (settles !== undefined && !(settles > 0)) {
    return `settles must be a number of milliseconds above 0, not ${JSON.stringify(settles)}`;
  }
  if (model !== undefined && typeof model.step !== 'function') {
    return 'model must be a model of seedraft/check: model: kv()';
  }
  const unknown = Object.keys(config).find((key) => !KNOWN.includes(key));
  return unknown === undefined ? null : `${unknown} means nothing here; it has ${KNOWN.join(', ')}`;
}

function validateCluster({ members, api }: ClusterDefinition): string | null {
  if (!(Number.isInteger(members) && members >= 1)) {
    return `members must be a whole number from 1, not ${JSON.stringify(members)}`;
  }
  for (const [protocol, port] of Object.entries(api)) {
    if (!Object.hasOwn(PROTOCOLS, protocol)) {
      return `api.${protocol} is not supported; use one of ${Object.keys(PROTOCOLS).join(', ')}`;
    }
    if (!(Number.isInteger(port) && port > 0 && port < 65_536)) {
      return `api.${protocol} must be a port: api: { ${protocol}: 6379 }`;
    }
  }
  return null;
}

function validateRules(kind: string, rules: unknown): string | null {
  const shape = `${kind}: { 'nobody is charged twice': ({ operations }) => ... }`;
  if (rules === undefined) return null;
  if (typeof rules !== 'object' || rules === null)
    return `${kind} must hold rules by name: ${shape}`;
  const wrong = Object.entries(rules as ServiceRules).find(
    ([, rule]) => typeof rule !== 'function',
  );
  return wrong === undefined ? null : `${kind}: "${wrong[0]}" must be a function: ${shape}`;
}
