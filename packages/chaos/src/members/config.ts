/**
 * `seedraft fuzz members`: three members as `seedraft serve` runs them, with clients of all
 * protocols, under every fault that machines can suffer.
 */

import {
  cluster,
  defineConfig,
  type MemberStart,
  type Seen,
  type SeenOperation,
  type ServiceRules,
  type Settings,
} from 'seedraft/programs';
import { kv } from '../../../check/src/index.ts';
import { BACKUPS } from './background-checks.ts';
import { CHECKS } from './checks.ts';
import * as coordination from './coordination-rules.ts';
import { STATE_LIMIT } from './guarantees.ts';
import {
  BALANCER,
  BUCKET,
  CUT_OFF,
  IMPORTS,
  isBalanced,
  isJoining,
  isPlain,
  isShort,
  isTimed,
  MACHINE_HTTP_PORT,
  MEMBERS,
  MIXED,
  machineOf,
  OTHER_CLUSTERS,
  PEER_PORTS,
  PORTS,
  STATE_CACHE,
} from './ports.ts';
import { LONG_SCENARIOS, SHORT_SCENARIOS } from './scenarios.ts';

const isAnswered = (operation: SeenOperation): boolean =>
  operation.outcome === 'ok' && !coordination.isCoordination(operation);

/** Whether every key was read after its last write, since only a read reveals a lost write. */
function isReadBack({ operations }: Seen): boolean {
  const last = new Map<unknown, string>();
  for (const { name, input, outcome } of operations) {
    const { key } = input as { readonly key?: string };
    if (outcome === 'ok' && key !== undefined) last.set(key, name);
  }
  return last.size > 0 && [...last.values()].every((name) => name === 'get');
}

/** The rule for a guarantee, which the first client checks and exposes, unless the run is short. */
const holds =
  (guarantee: string) =>
  ({ exposed }: Seen): boolean | string => {
    const checks = exposed['client-1']?.checks as readonly string[] | undefined;
    if (checks?.includes(guarantee) === false) return true;
    const violation = exposed['client-1']?.[guarantee];
    if (violation === undefined)
      return `the client has not finished checking this rule (last error: ${exposed['client-1']?.lastError ?? 'none'})`;
    return typeof violation === 'string' ? violation : violation === null;
  };

/** Makes a rule that fails if a client has exposed a problem named `finding`. */
const lacks =
  (finding: string) =>
  ({ exposed }: Seen): boolean | string =>
    (Object.values(exposed).find((one) => finding in one)?.[finding] as string | undefined) ?? true;

/** `settles` is long for the sake of the checks. These rules get only the client's shorter time. */
const inTime = (rules: ServiceRules): ServiceRules =>
  Object.fromEntries(
    Object.entries(rules).map(([name, rule]) => [
      name,
      (seen: Seen) => {
        const result = rule(seen);
        return result === true && seen.exposed['client-1']?.isLate
          ? 'the rule held only after its time limit'
          : result;
      },
    ]),
  );

/**
 * The time allowed for recovery, however long a fault lasted: clients give up older requests, and
 * members reconnect, elect a leader and answer.
 */
const RECOVERY_MS = 6000;

const { native: _, ...api } = PORTS;
const MOVING = MEMBERS.at(-1);

/** Each restart deploys the second version of the tables. */
function settingsOfMachine({ machine: host, start, scenario, drawn }: MemberStart): Settings {
  const kind = machineOf(scenario, drawn);
  if (kind === 'store') return {};
  const api = `http=${host}:${MACHINE_HTTP_PORT}`;
  if (kind !== 'tables') return { machine: kind, api, state: 'memory' };
  return { machine: start > 1 ? 'tables-2' : kind, api };
}

function drawSettings({ machine, start, pick, scenario }: MemberStart): Settings {
  if (isTimed(scenario) || scenario === OTHER_CLUSTERS || scenario === IMPORTS) return {};
  const hosts = isBalanced(scenario) ? [BALANCER] : MEMBERS.filter((one) => one !== machine);
  const others = hosts.map((one) => `${one}:${PORTS.native}`);
  // No client can resolve the second name, as behind a forwarded port.
  const advertised = [`${machine}:${PORTS.native}`, `inside-${machine}:7001`];
  const common = {
    'election-timeout': pick(isShort(scenario) ? ['200ms', '300ms'] : ['300ms', '500ms', '1s']),
    'heartbeat-interval': isShort(scenario) ? '80ms' : '50ms',
    'lease-reads': pick(['true', 'false']),
    durability: pick(['default', 'paranoid']),
    'snapshot-entries': pick(['30', '300', '200000']),
    'max-state': `${STATE_LIMIT}B`,
    'log-format': pick(['text', 'json']),
    'client-advertise': pick(scenario === CUT_OFF ? advertised.slice(1) : advertised),
  };
  // A member may switch between the two at any start.
  const drawState = (): string => pick(['memory', 'disk']);
  // A joiner replaces only a member at its own address, so none moves.
  if (isJoining(scenario)) return { ...common, state: drawState(), join: others.join() };
  return {
    ...common,
    // The others find a member that returns at a new address, as long as they keep theirs.
    'peer-listen': `${machine}:${machine === MOVING && start > 1 ? pick(PEER_PORTS) : 7000}`,
    state: drawState(),
    ...(!isPlain(scenario) && {
      backup: 's3://backups/',
      'backup-every': `${BACKUPS.every}ms`,
      'backup-keep': `${BACKUPS.keep}`,
      's3-endpoint': `http://${BUCKET.host}:${BUCKET.port}`,
      'ignore-backups': 'true',
    }),
  };
}

export default defineConfig({
  programs: {
    store: {
      additions: { preload: './preload.js', s3: './s3-client.js' },
      ...cluster({
        members: MEMBERS.length,
        api,
        settings: (start) => ({
          'state-cache': `${STATE_CACHE}B`,
          ...drawSettings(start),
          ...settingsOfMachine(start),
        }),
      }),
    },
  },
  client: './client.js',
  model: coordination.withoutCoordination(kv()),
  always: {
    ...coordination.always,
    'a slow link causes no election': lacks('election'),
    'a value crosses each link about once': lacks('flood'),
    "without a fault, calls end within a multiple of their bytes' time": lacks('late'),
    'a client that keeps reading is not cut off': lacks('cut'),
    'after an overload the cluster is soon as quick as before': lacks('backlog'),
    'no write of an import starves': lacks('starved'),
    'calls have the right results, and fail only under faults': lacks('wrongResult'),
    "no query overtakes its connection's commands": lacks('overtaking'),
    // Each reply must be valid in the protocol that the client used, such as HTTP or Redis.
    'every answer is one of its protocol': lacks('badAnswer'),
    'no routine step keeps a client from a working majority': lacks('outage'),
    'a client stays with its cluster': lacks('strayed'),
    // After a rollback that it cannot notice, a client must carry on in a new session.
    'a client never uses the session of another': lacks('foreignSession'),
  },
  settles: 90_000,
  hasFailed: (rule, { exposed }) => typeof exposed['client-1']?.[rule] === 'string',
  eventually: {
    ...inTime({
      'every key can be read': isReadBack,
      'every member is ready': ({ exposed }) => exposed['client-1']?.ready === MEMBERS.length,
      'members serve again soon': ({ operations, healed }) => {
        const first = operations.find((one) => one.began > healed! && isAnswered(one));
        return (
          first !== undefined &&
          (first.ended! - healed! <= RECOVERY_MS ||
            `the first answer came only ${Math.round(first.ended! - healed!)} ms after the faults were healed`)
        );
      },
      ...coordination.eventually(RECOVERY_MS),
    }),
    ...Object.fromEntries(Object.keys(CHECKS).map((name) => [name, holds(name)])),
  },
  sometimes: {
    ...coordination.sometimes,
    'a large value crosses slow links': ({ exposed }) =>
      exposed['client-1']?.isLargeValueStored === true,
    'an import ends': ({ exposed }) => exposed['client-1']?.hasImported === true,
    'a query follows a command during a write': ({ exposed }) =>
      exposed['client-1']?.hasPipelined === true,
    'a client meets another cluster of the same name': ({ exposed }) =>
      exposed['client-1']?.hasMetOtherCluster !== undefined,
    'a rollout replaces every disk': ({ exposed }) =>
      exposed['client-1']?.replaced === MEMBERS.length,
    'a change that would end the majority is refused': ({ exposed }) =>
      `${exposed['client-1']?.refusal}`.includes('no majority'),
    'a member that miscounts is replaced': ({ log }) =>
      log.some(({ line }) => line.includes('STATE_DIVERGED')),
    'an answer is lost': ({ operations }) => operations.some(({ outcome }) => outcome === 'failed'),
  },
  scenarios: SHORT_SCENARIOS,
  rare: { insteadOf: MIXED, oneIn: 20, scenarios: LONG_SCENARIOS },
});
