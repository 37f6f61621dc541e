/** Validates a configuration of programs, and lists its machines. */
import { types } from 'node:util';
import { PROTOCOLS } from '../../../api/src/protocols.ts';
import type {
  ClusterDefinition,
  Files,
  LoadBalancerDefinition,
  ProgramsConfig,
  Readiness,
  ServerDefinition,
  ServiceRules,
} from '../define.ts';
import { isServer } from '../servers/kinds/index.ts';
import { validateServer } from '../servers/validate.ts';
import type { Balancing } from './load-balancer.ts';
import type { MemberOptions } from './member.ts';

export interface Machine {
  readonly name: string;
  /** The file of its program, as written in the config. */
  readonly file: string;
  /** An earlier version, which runs until an operator upgrades the machine. */
  readonly before?: string;
  readonly env: Readonly<Record<string, string>>;
  readonly files?: Files;
  readonly args?: readonly string[] | undefined;
  readonly cwd?: string | undefined;
  readonly isSpared?: boolean;
  /** Set if the machine runs a program of the user, other than the client. */
  readonly service?: { readonly ready: Readiness | undefined };
  /** Set if the machine runs a member of a cluster. */
  readonly member?: MemberOptions;
  /** Set if the machine is a load balancer, which has no file. */
  readonly balancing?: Balancing;
  /** Set if the machine runs a real server, which has no file. `name` is its key in the config. */
  readonly server?: { readonly name: string; readonly definition: ServerDefinition };
}

/** The value of `Machine.file` for a member of a cluster. */
export const MEMBER = 'a member of a cluster';

/** Whether the members may serve a state machine of the user's. A function decides at each start. */
export const mayServeMachine = ({ settings, additions }: ClusterDefinition): boolean =>
  typeof settings === 'function' ? additions === undefined : 'machine' in settings;

/**
 * The key of the bundle that a member runs, where `file` is `MEMBER` or the folder of an earlier
 * version. A member that can load a state machine has a bundle of its own.
 */
export const memberBundleKey = (definition: ClusterDefinition, file: string): string =>
  mayServeMachine(definition) ? `${file}, with a machine` : file;

/** Lists the machines that faults can target, in the order of the plan's members. */
export function machinesOf({ programs }: ProgramsConfig): readonly Machine[] {
  return Object.entries(programs).flatMap(([name, one]): Machine[] => {
    const names = namesOf(programs, name);
    if (one.kind === 'load balancer') {
      const balancing = { instances: namesOf(programs, one.target), port: one.port, per: one.per };
      return [{ name: names[0]!, file: one.kind, env: {}, isSpared: true, balancing }];
    }
    if (isServer(one)) {
      const shared = { file: one.kind, env: {}, isSpared: one.spared === true };
      return names.map((machine) => ({
        ...shared,
        name: machine,
        server: { name, definition: one },
      }));
    }

    const byKind =
      one.kind === 'program'
        ? {
            file: one.file,
            env: one.env,
            args: one.args,
            cwd: one.cwd,
            service: { ready: one.ready },
          }
        : { file: MEMBER, env: one.env, member: { cluster: name, names, definition: one } };
    const { before, files, spared } = one;
    return names.map((machine) => ({
      name: machine,
      files,
      isSpared: spared === true,
      ...byKind,
      ...(before !== undefined && { before }),
    }));
  });
}

function namesOf(programs: ProgramsConfig['programs'], name: string): string[] {
  const one = programs[name]!;
  return Array.from({ length: countOf(one) }, (_, index) => `${name}-${index + 1}`);
}

function countOf(definition: ProgramsConfig['programs'][string]): number {
  if (isServer(definition)) return definition.replica ? 2 : 1;
  if (definition.kind === 'cluster') return definition.members;
  return definition.kind === 'program' ? definition.instances : 1;
}

export function clientMachines({ client }: ProgramsConfig, count: number): readonly Machine[] {
  if (client === undefined) return [];
  return Array.from({ length: count }, (_, index) => ({
    name: `client-${index + 1}`,
    file: client,
    env: {},
  }));
}

const MAX_MACHINES = 15;
const BEFORE_EXAMPLES: Readonly<Record<string, string>> = {
  cluster: "cluster({ before: '../earlier/node_modules/seedraft' })",
  program: "program('./server.js', { before: '../earlier/server.js' })",
};
const INTERNAL_KEYS = ['rare', 'hasFailed'] as const;
const KNOWN_KEYS = Object.keys({
  programs: true,
  client: true,
  always: true,
  eventually: true,
  sometimes: true,
  raft: true,
  races: true,
  settles: true,
  model: true,
  scenarios: true,
  known: true,
  waive: true,
  replace: true,
  addons: true,
  sharedLocalhost: true,
} satisfies Record<Exclude<keyof ProgramsConfig, (typeof INTERNAL_KEYS)[number]>, true>);

/** Returns a message with a remedy if the configuration is malformed, and null otherwise. */
export function validatePrograms(config: Readonly<Record<string, unknown>>): string | null {
  const { programs, client, settles, model } = config as Partial<ProgramsConfig>;
  const example = "programs: { shop: program('./src/server.ts') }";
  if (typeof programs !== 'object' || programs === null || Object.keys(programs).length === 0) {
    return `programs must name at least one program: ${example}`;
  }

  for (const [name, one] of Object.entries(programs)) {
    if (
      !/^([a-z0-9-]+\.)*[a-z][a-z0-9-]*$/.test(name) ||
      name === 'client' ||
      name === 'localhost'
    ) {
      return `programs.${name} cannot be a host name: use lowercase letters, digits, hyphens and dots, as in shop or 'api.stripe.com', and neither client nor localhost`;
    }
    if (typeof one === 'function')
      return `programs.${name} is a function, which must be called: postgres(), redis() or program('./app.js')`;
    if (one?.kind === 'load balancer' || isServer(one)) {
      const error = isServer(one) ? validateServer(one) : validateLoadBalancer(one, programs);
      if (error !== null) return `programs.${name}: ${error}`;
      continue;
    }
    if (one?.before !== undefined && typeof one.before !== 'string') {
      return `programs.${name}: before must name an earlier version: ${BEFORE_EXAMPLES[one.kind] ?? example}`;
    }
    if (one?.spared !== undefined && typeof one.spared !== 'boolean') {
      return `programs.${name}: spared must be true or false, not ${JSON.stringify(one.spared)}`;
    }
    const relativePath = Object.entries(one?.files ?? {}).find(([path]) => !path.startsWith('/'));
    if (relativePath !== undefined) {
      return `programs.${name}: the keys of files are paths on the simulated host, and must begin with /, as in '/${relativePath[0].replace(/^[./]+/, '')}'`;
    }
    if (one?.kind === 'cluster') {
      const error = validateCluster(one);
      if (error !== null) return `programs.${name}: ${error}`;
      continue;
    }
    if (one?.kind !== 'program' || typeof one.file !== 'string') {
      return `programs.${name} must be a program: ${example}`;
    }
    if (!(Number.isInteger(one.instances) && one.instances >= 1)) {
      return `programs.${name}: instances must be a whole number of at least 1, not ${JSON.stringify(one.instances)}`;
    }
    const { args = [], cwd = '.' } = one;
    if (!Array.isArray(args) || args.some((arg) => typeof arg !== 'string')) {
      return `programs.${name}: args must be a list of strings: args: ['--port', '80']`;
    }
    if (typeof cwd !== 'string') return `programs.${name}: cwd must name a folder: cwd: './server'`;
    const error = validateReadiness(one.ready) ?? validateEnv(one.env);
    if (error !== null) return `programs.${name}: ${error}`;
  }

  const { length } = machinesOf({ programs });
  if (length > MAX_MACHINES) {
    return `the programs need ${length} hosts, but a run has at most ${MAX_MACHINES}: lower the option instances, or remove a program`;
  }

  if (client !== undefined && typeof client !== 'string') {
    return "client must name a file whose default export runs one iteration of a client: client: './client.ts'";
  }
  for (const kind of ['always', 'eventually', 'sometimes'] as const) {
    const error = validateRules(kind, config[kind]);
    if (error !== null) return error;
  }
  if (settles !== undefined && !(settles > 0)) {
    return `settles must be a number of milliseconds above 0, not ${JSON.stringify(settles)}`;
  }
  if (model !== undefined && typeof model.step !== 'function') {
    return 'model must be a model of seedraft/check: model: kv()';
  }
  if (!['undefined', 'boolean', 'function'].includes(typeof config.raft))
    return "raft must be true, or a function that returns the Raft group of each core: raft: ({ machine, id, position }) => 'name'";
  if (!['undefined', 'boolean'].includes(typeof config.sharedLocalhost))
    return 'sharedLocalhost must be true or false: sharedLocalhost: true';

  const ofRaces = validateRaces(config.races);
  if (ofRaces !== null) return ofRaces;

  const unknown = Object.keys(config).find(
    (key) => ![...KNOWN_KEYS, ...INTERNAL_KEYS].includes(key),
  );
  return unknown === undefined
    ? validatePackages(config)
    : `${unknown} is not a known key; use one of ${KNOWN_KEYS.join(', ')}`;
}

function validateEnv(env: Machine['env']): string | null {
  const [name, value] = Object.entries(env ?? {}).find(([, one]) => typeof one !== 'string') ?? [];
  if (name === undefined) return null;
  return value === undefined
    ? `env.${name} is undefined. Give it a value, or leave it out`
    : `env.${name} must be a string, as in '${String(value)}'`;
}

function validateReadiness(ready: Readiness | undefined): string | null {
  if (ready === undefined || ready === false) return null;
  const forms = "ready: { port: 3000, path: '/health' }, ready: { log: 'started' } or ready: false";
  if (
    typeof ready !== 'object' ||
    ready === null ||
    Object.values(ready).every((one) => one === undefined)
  )
    return `ready must say what to wait for: ${forms}`;

  const { port, path, log, ...others } = ready;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) return `ready.${unknown} is not known; use ${forms}`;
  if (port !== undefined && !isPort(port))
    return 'ready.port must be a number from 1 to 65535: ready: { port: 3000 }';
  if (path !== undefined && !(typeof path === 'string' && /^\/[!-~]*$/.test(path)))
    return "ready.path must be the path of a URL: ready: { path: '/health' }";
  return log === undefined || typeof log === 'string' || types.isRegExp(log)
    ? null
    : "ready.log must be text or a regular expression: ready: { log: 'started' }";
}

function validateRaces(races: unknown = {}): string | null {
  if (typeof races !== 'object' || races === null || Array.isArray(races))
    return "races must be an object of options, as in races: { allow: ['pay'] }";
  for (const [key, value] of Object.entries(races) as [string, unknown][]) {
    if (!['allow', 'ignore', 'retry', 'orders', 'pairs'].includes(key))
      return `races.${key} is not a known key; use one of allow, ignore, retry, orders, pairs`;
    if (value === undefined) continue;
    const least = { orders: 1, pairs: 0 }[key];
    if (least !== undefined && !(Number.isInteger(value) && (value as number) >= least))
      return `races.${key} must be a whole number of at least ${least}, not ${JSON.stringify(value)}`;
    const isList =
      Array.isArray(value) && value.every((one) => typeof one === 'string' && one !== '');
    if (least === undefined && !isList)
      return `races.${key} must be a list of names: ${key}: ['${key === 'ignore' ? 'jobs' : 'pay'}']`;
  }
  return null;
}

function validatePackages({ replace = {}, addons = [] }: Partial<ProgramsConfig>): string | null {
  const example = "replace: { bcrypt: 'bcryptjs', canvas: './canvas.js', sharp: false }";
  if (typeof replace !== 'object' || replace === null || Array.isArray(replace)) {
    return `replace must be an object that maps packages to their replacements, as in ${example}`;
  }
  for (const [name, target] of Object.entries(replace)) {
    if (!/^[^./]/.test(name)) return `replace: '${name}' must be the name of a package: ${example}`;
    if (target !== false && !(typeof target === 'string' && /^[^/]/.test(target))) {
      return `replace: '${name}' must be replaced by a package, a file relative to the config, or false: ${example}`;
    }
  }
  const isList = Array.isArray(addons) && addons.every((name) => typeof name === 'string');
  return isList ? null : "addons must be a list of packages: addons: ['re2']";
}

function validateCluster(definition: ClusterDefinition): string | null {
  const { members, api, settings, env } = definition;
  if (!(Number.isInteger(members) && members >= 1)) {
    return `members must be a whole number of at least 1, not ${JSON.stringify(members)}`;
  }
  const example = "settings: { machine: './machine.ts' }";
  if (Object(settings) !== settings)
    return `settings must be an object with settings of the command serve, or a function that returns one, as in ${example}`;
  const isDrawn = typeof settings === 'function';
  if (!isDrawn && 'machine' in settings && typeof settings.machine !== 'string')
    return `settings.machine must name a file, relative to the config: ${example}`;

  const protocols = [...Object.keys(PROTOCOLS), 'http'];
  for (const [protocol, port] of Object.entries(api)) {
    if (!protocols.includes(protocol)) {
      return `api.${protocol} is not supported; use one of ${protocols.join(', ')}`;
    }
    if (!isDrawn && (protocol === 'http') !== mayServeMachine(definition)) {
      return protocol === 'http'
        ? `api.http works only with a state machine of your own: add ${example}`
        : `api.${protocol} works only with the built-in key-value store: use api: { http: 8080 }`;
    }
    if (!isPort(port)) {
      return `api.${protocol} must be a port: api: { ${protocol}: ${protocol === 'http' ? 8080 : 6379} }`;
    }
  }
  return validateEnv(env);
}

function validateLoadBalancer(
  { target, port, per }: LoadBalancerDefinition,
  programs: ProgramsConfig['programs'],
): string | null {
  const targets = Object.keys(programs).filter((name) => programs[name]?.kind !== 'load balancer');
  if (!targets.includes(target)) {
    return `loadBalancer needs the name of another program of the config, as in loadBalancer('${targets[0] ?? 'shop'}')`;
  }
  if (!isPort(port))
    return `port must be a number from 1 to 65535: loadBalancer('${target}', { port: 3000 })`;
  return per === 'request' || per === 'connection'
    ? null
    : `per must be 'request' or 'connection', not ${JSON.stringify(per)}`;
}

const isPort = (port: number): boolean => Number.isInteger(port) && port > 0 && port < 65_536;

function validateRules(kind: string, rules: unknown): string | null {
  const shape = `${kind}: { 'nobody is charged twice': ({ operations }) => ... }`;
  if (rules === undefined) return null;
  if (typeof rules !== 'object' || rules === null)
    return `${kind} must be an object that maps the names of rules to functions, as in ${shape}`;
  const wrong = Object.entries(rules as ServiceRules).find(
    ([, rule]) => typeof rule !== 'function',
  );
  return wrong === undefined ? null : `${kind}: "${wrong[0]}" must be a function: ${shape}`;
}
