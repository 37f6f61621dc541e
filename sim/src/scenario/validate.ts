/**
 * Checks what a schema cannot express: members that do not exist, faults after the end,
 * contradictory settings, new members out of order. Reports all problems, each with its path.
 */

import { nearest } from '../../../packages/basics/src/index.ts';
import { LINK_TYPES, PEER_TYPES } from '../engine/link.ts';
import { refusalOf } from '../engine/needs.ts';
import { faultNamed } from '../faults/index.ts';
import { BARE_CORES } from '../faults/offers.ts';
import { MEMBER_NAME, TRIGGER_WORDS } from '../faults/target.ts';
import { NEEDS_PROTOCOL, parseSchedule, parseStep, whyNoStep } from '../schedule/parse.ts';
import { membersIn } from '../schedule/step.ts';
import { DEFAULTS, endOfFaults } from './defaults.ts';
import { takesDuration } from './expand-faults.ts';
import type { FaultLine } from './fault-line.ts';
import type { Problem } from './problems.ts';
import type { Scenario } from './schema.ts';
import { fieldOf, metaOf, unwrap } from './schema-walk.ts';
import { OTHERS } from './short-forms.ts';

/**
 * Returns all problems of a scenario that matches the schema, or none if it can run. `own` names
 * the members if the user's system decides them.
 */
export function validate(scenario: Scenario, own?: readonly string[]): Problem[] {
  const members = membersOf(scenario, own);
  return [
    ...checkTimeouts(scenario),
    ...checkLogs(scenario, members),
    ...checkClocks(scenario, members),
    ...checkWorkload(scenario),
    ...checkFaults(scenario, members),
    ...checkQueues(scenario),
    ...checkSchedule(scenario),
    ...checkCalls(scenario),
    ...checkDrill(scenario),
    ...checkBare(scenario),
    ...checkSituation(scenario),
    ...checkRuleAndMessageNames(scenario),
  ];
}

function problem(
  path: readonly (string | number)[],
  message: string,
  suggestion: string | null = null,
): Problem {
  return { path, message, suggestion };
}

interface Members {
  /** The initial members, or null if the seed decides. */
  readonly first: readonly string[] | null;
  /** The initial members and those that may join later, in order of joining. */
  readonly all: readonly string[] | null;
  /** The aliases n1, n2, ... by which faults may name the machines of programs. */
  readonly aliases: readonly string[];
}

function membersOf(scenario: Scenario, own: readonly string[] | undefined): Members {
  if (own !== undefined) {
    return { first: own, all: own, aliases: memberNames(own.length) };
  }
  const { cluster, swarm, faults } = scenario;
  const isDrawn = swarm.includes('cluster') || swarm.includes('machine');
  if (isDrawn && (cluster.voters === undefined || cluster.learners === undefined)) {
    return { first: null, all: null, aliases: [] };
  }
  const count = (cluster.voters ?? DEFAULTS.voters) + (cluster.learners ?? 0);
  const newcomers = faults.reduce((sum, line) => sum + countNewcomers(line), 0);
  const isOpen = swarm.includes('membership') || swarm.includes('process');
  const all = isOpen ? null : memberNames(count + newcomers);
  return { first: memberNames(count), all, aliases: [] };
}

function memberNames(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `n${index + 1}`);
}

/** Reports `name` unless it is a member. `known` is null if the seed decides the members. */
function checkMemberExists(
  path: readonly (string | number)[],
  name: string,
  known: readonly string[] | null,
  { aliases }: Members,
): Problem[] {
  const mayExist = known === null ? /^n[0-9]+$/.test(name) : [...known, ...aliases].includes(name);
  if (mayExist) return [];
  const shown = (known ?? ['n1', 'n2', '...']).join(', ');
  return [problem(path, `there is no member ${name}; this run has ${shown}`)];
}

function checkTimeouts({ cluster, swarm }: Scenario): Problem[] {
  const raft = cluster.raft ?? {};
  const drawn = swarm.includes('raft');
  const path = ['cluster', 'raft'];
  const problems: Problem[] = [];
  const timeout = raft.electionTimeout ?? (drawn ? undefined : DEFAULTS.electionTimeout);
  const heartbeat = raft.heartbeatInterval ?? (drawn ? undefined : DEFAULTS.heartbeatInterval);

  if (timeout !== undefined && timeout[0] > timeout[1]) {
    const message = `the shortest election timeout (${timeout[0]} ms) is longer than the longest (${timeout[1]} ms)`;
    problems.push(problem([...path, 'electionTimeout'], message, `[${timeout[1]}, ${timeout[0]}]`));
  }
  if (timeout !== undefined && heartbeat !== undefined && heartbeat >= timeout[0]) {
    const key = raft.heartbeatInterval === undefined ? 'electionTimeout' : 'heartbeatInterval';
    problems.push(problem([...path, key], tooSlow(heartbeat, timeout[0])));
  }

  const shortest = Math.min(
    ...(cluster.mixed ?? []).map((own) => own.electionTimeout?.[0] ?? Infinity),
  );
  if (heartbeat !== undefined && heartbeat >= shortest) {
    problems.push(problem(['cluster', 'mixed'], tooSlow(heartbeat, shortest)));
  }

  if (raft.leaseReads === true && raft.checkQuorum === false) {
    const message =
      'leases need checkQuorum: without it voters do not refuse other candidates. Set checkQuorum: true, or leaseReads: false';
    problems.push(problem([...path, 'leaseReads'], message));
  }
  return problems;
}

const tooSlow = (heartbeat: number, timeout: number): string =>
  `a heartbeat every ${heartbeat} ms cannot keep followers with an election timeout of ${timeout} ms from campaigning: the heartbeat interval must be shorter than the election timeout`;

function checkLogs({ cluster }: Scenario, members: Members): Problem[] {
  const { logs = {}, terms = {}, priorities = {} } = cluster;
  const problems: Problem[] = [];
  for (const [member, log] of Object.entries(logs)) {
    problems.push(
      ...checkMemberExists(['cluster', 'logs', member], member, members.first, members),
    );
    const last = log.at(-1) ?? 0;
    if (log.some((term, index) => term < (log[index - 1] ?? 0))) {
      problems.push(
        problem(
          ['cluster', 'logs', member],
          'terms never decrease along a log; list them in ascending order',
        ),
      );
    } else if ((terms[member] ?? last) < last) {
      const message = `the current term of ${member} must be at least the term of its last entry, ${last}`;
      problems.push(problem(['cluster', 'terms', member], message));
    }
  }
  for (const [field, values] of Object.entries({ terms, priorities })) {
    for (const member of Object.keys(values)) {
      problems.push(
        ...checkMemberExists(['cluster', field, member], member, members.first, members),
      );
    }
  }
  return problems;
}

function checkClocks({ clocks }: Scenario, members: Members): Problem[] {
  return Object.keys(clocks).flatMap((member) =>
    checkMemberExists(['clocks', member], member, members.first, members),
  );
}

function checkWorkload({ workload, swarm, cluster }: Scenario): Problem[] {
  const problems: Problem[] = [];
  if (workload.for === 0)
    problems.push(problem(['workload', 'for'], 'the duration must be above 0'));
  const { operations, mix, reads, kind } = workload;
  const isIdle = (weights?: object): boolean =>
    weights !== undefined && Object.values(weights).every((share) => share === 0);
  if ((isIdle(mix) || isIdle(operations)) && kind !== 'none') {
    const message =
      'every weight is 0; for a run without operations, write workload: { kind: none }';
    problems.push(problem(['workload', 'mix'], message));
  }
  for (const key of workload.calls ? (['clients', 'rate'] as const) : []) {
    const message = `with 0, no client would send the calls; remove it, or write ${key}: 1`;
    if (workload[key] === 0) problems.push(problem(['workload', key], message));
  }
  const leases = cluster.raft?.leaseReads ?? swarm.includes('raft');
  if ((reads?.lease ?? 0) > 0 && !leases) {
    const message = 'there are no lease reads unless cluster.raft.leaseReads is true';
    problems.push(problem(['workload', 'reads', 'lease'], message));
  }
  return problems;
}

function checkFaults(scenario: Scenario, members: Members): Problem[] {
  const length = endOfFaults(scenario.workload);
  const problems: Problem[] = [];
  const ids = new Set<number>();
  scenario.faults.forEach((line, index) => {
    const path = ['faults', index];
    const id = line.id ?? index;
    if (ids.has(id)) problems.push(problem([...path, 'id'], `another fault has the id ${id}`));
    ids.add(id);

    if (line.at >= length) {
      const message = `this fault begins at ${line.at / 1e6} s, but the run ends at ${length / 1e6} s; begin it earlier, or raise workload.for`;
      problems.push(problem([...path, 'at'], message));
    } else if (line.at + line.duration > length) {
      const message = `this fault ends at ${(line.at + line.duration) / 1e6} s, but the run ends at ${length / 1e6} s; shorten it, or raise workload.for`;
      problems.push(problem([...path, 'for'], message));
    }

    if (line.duration > 0 && !takesDuration(line.fault)) {
      problems.push(
        problem(
          [...path, 'for'],
          `${line.fault} has nothing to heal, so it takes no duration; remove "for"`,
        ),
      );
    }
    problems.push(...checkNames(line, path, members));
    if ([line.parameters.groups].flat(2).filter((name) => name === OTHERS).length > 1)
      problems.push(problem([...path, 'groups'], 'only one group may contain the target others'));
    const by = line.trigger?.by;
    if (by)
      problems.push(...checkMemberExists([...path, 'trigger', 'by'], by, members.all, members));
  });
  return problems;
}

/** Only a link with limited bandwidth has a queue. */
function checkQueues({ network, faults }: Scenario): Problem[] {
  const settings = [
    { path: ['network'], knobs: network },
    ...faults.map(({ parameters }, index) => ({ path: ['faults', index], knobs: parameters })),
  ];
  if (settings.some(({ knobs }) => knobs.bandwidth !== undefined)) return [];
  const message = 'queueBytes has no effect without a bandwidth; add bandwidth: 8Mbit/s beside it';
  return settings
    .filter(({ knobs }) => knobs.queueBytes !== undefined)
    .map(({ path }) => problem([...path, 'queueBytes'], message));
}

function checkDrill({ drill, liveness }: Scenario): Problem[] {
  if (!drill || liveness) return [];
  return [
    problem(
      ['drill'],
      'a drill follows the liveness phase; remove "drill: true" or "liveness: false"',
    ),
  ];
}

const NOT_BARE = 'needs whole members, not bare cores; remove it, or remove "bare: true"';

/**
 * `bare: true` simulates only the Raft core, so some settings have no effect. This rejects them,
 * since a pass would wrongly suggest that they were tested.
 */
function checkBare(scenario: Scenario): Problem[] {
  if (!scenario.bare) return [];
  const { cluster, workload, schedule, archive, calls, races, drill, bytes, blackBox } = scenario;
  const settings = {
    ...{ schedule, archive, calls, races, drill, bytes, blackBox },
    steady: scenario.steady,
    search: scenario.search === 'steps',
    swarm: scenario.swarm.includes('machine'),
    'cluster.turn': cluster.turn,
    'cluster.state': cluster.state && cluster.state !== 'memory',
    'cluster.unbound': cluster.unbound,
    'cluster.limits': cluster.limits,
    'cluster.snapshot.storedBytes': cluster.snapshot?.storedBytes,
    'workload.kind': !['kv', 'none', undefined].includes(workload.kind),
    'workload.largeValues': workload.largeValues,
  };
  const problems = [
    ...Object.entries(settings).flatMap(([path, isSet]) =>
      isSet ? problem(path.split('.'), `this setting ${NOT_BARE}`) : [],
    ),
    ...scenario.faults.flatMap(({ fault, parameters }, index) => {
      const refusal = refusalOf(BARE_CORES, faultNamed(fault)!, parameters);
      return refusal === null ? [] : problem(['faults', index], refusal);
    }),
  ];
  // An example would show the setting that was just refused.
  return problems.map((one) => ({ ...one, example: undefined }));
}

/** A situation would silently replace these settings. */
function checkSituation(scenario: Scenario): Problem[] {
  if (scenario.situation === undefined) return [];
  const { cluster, network, disk, workload, faults, steady, schedule, bare, search } = scenario;
  const parts = Object.entries({ cluster, network, disk, workload, faults }).map(
    ([key, part]) => [key, Object.values(part).some((one) => one !== undefined)] as const,
  );
  return [
    ...parts,
    ...Object.entries({ steady, schedule, bare, search: search === 'steps' }),
  ].flatMap(([key, isSet]) =>
    isSet
      ? problem(
          [key],
          `with situation, the seed chooses the whole run: remove ${key}, or remove situation`,
        )
      : [],
  );
}

function checkCalls({ calls, faults, swarm, schedule, races }: Scenario): Problem[] {
  const given = { faults: faults[0], swarm: swarm[0], schedule, races };
  return Object.entries(calls === undefined ? {} : given)
    .filter(([, value]) => value !== undefined)
    .map(([key]) => problem([key], `a scenario with calls runs without a cluster; remove ${key}`));
}

/** A schedule defines everything that happens, and only to existing members. */
function checkSchedule({ schedule, faults, swarm, cluster, workload }: Scenario): Problem[] {
  if (schedule === undefined) return [];
  if (workload.kind === 'programs')
    return [problem(['schedule'], 'programs cannot follow a schedule; write faults instead')];
  const of = workload.kind === 'protocol' ? 'protocol' : 'raft';
  const invalid = schedule.flatMap((text, index) =>
    parseStep(text, of) === null ? problem(['schedule', index], whyNoStep(text, of)) : [],
  );
  if (invalid.length > 0) return invalid;
  if (faults.length > 0)
    return [
      problem(['faults'], 'a scenario with a schedule cannot have faults; write them as steps'),
    ];
  if (swarm.length > 0)
    return [
      problem(['swarm'], 'a scenario with a schedule draws nothing from the seed; remove swarm'),
    ];
  const heal = schedule.slice(0, -1).indexOf('heal');
  if (heal >= 0)
    return [problem(['schedule', heal], 'heal must be the last step; remove the steps after it')];
  // Only the protocol knows its members.
  if (of === 'protocol') return [];
  let count = (cluster.voters ?? DEFAULTS.voters) + (cluster.learners ?? 0);
  const types: readonly string[] = LINK_TYPES.filter((type) => !type.startsWith('Client'));
  return parseSchedule(schedule, of).flatMap((step, index) => {
    if (step.step === 'spawn' && step.member === `n${count + 1}`) count += 1;
    if ('type' in step && !types.includes(step.type))
      return problem(
        ['schedule', index],
        `Raft has no message ${step.type}; use one of ${types.join(', ')}. ${NEEDS_PROTOCOL}`,
      );
    const known = memberNames(count);
    const unknown = membersIn(step).find((name) => !known.includes(name));
    if (unknown === undefined) return [];
    const message = `there is no member ${unknown}; this cluster has ${known.join(', ')}`;
    return [problem(['schedule', index], message)];
  });
}

const RULE_OR_SUB_ID = /^([SL][0-9]+|LIN|MACHINE|DRIVER)(\.[A-Za-z-]+)?$/;

/**
 * Checks the names of rules and messages. Those of a user's protocol or programs are known only to
 * them.
 */
function checkRuleAndMessageNames({ workload, expect, faults }: Scenario): Problem[] {
  if (workload.kind === 'protocol' || workload.kind === 'programs') return [];
  const problems: Problem[] = [];
  if (expect !== 'pass' && !RULE_OR_SUB_ID.test(expect.violation)) {
    problems.push(
      problem(
        ['expect'],
        'expected pass, or violation with a rule or a sub-id, such as violation S16 or violation S22.limit. To set one finding aside, add it to known in the config',
      ),
    );
  }
  faults.forEach(({ fault, parameters }, index) => {
    for (const type of fault === 'partition' ? [parameters.types ?? []].flat() : []) {
      if (PEER_TYPES.some((known) => known === type)) continue;
      const message = `there is no message type ${String(type)}; use one of ${PEER_TYPES.join(', ')}`;
      const suggestion = nearest(String(type), PEER_TYPES);
      problems.push(problem(['faults', index, 'types'], message, suggestion));
    }
  });
  return problems;
}

function countNewcomers(line: FaultLine): number {
  const { parameters } = line;
  if (line.fault === 'wipe' || line.fault === 'amnesia') return 1;
  if (line.fault === 'concurrent-changes') return Number(parameters.count);
  const joining = parameters.add ?? parameters.with ?? [];
  if (line.fault === 'promote') return parameters.target === 'learner' ? 1 : 0;
  return Array.isArray(joining) ? joining.length : 1;
}

/** Every member that a fault names must exist at some time. */
function checkNames(
  line: FaultLine,
  path: readonly (string | number)[],
  members: Members,
): Problem[] {
  const fault = faultNamed(line.fault);
  if (fault === null) return [];
  const problems: Problem[] = [];
  for (const [key, value] of Object.entries(line.parameters)) {
    const field = fieldOf(fault.schema, key);
    if (field === null || !namesMembers(field)) continue;
    for (const name of [value].flat(2)) {
      if (line.trigger === undefined && name !== OTHERS && TRIGGER_WORDS.includes(name as string)) {
        problems.push(
          problem([...path, key], `${name} needs a trigger; add one, or name a member`),
        );
      }
      if (typeof name !== 'string' || !MEMBER_NAME.test(name)) continue;
      problems.push(...checkMemberExists([...path, key], name, members.all, members));
    }
  }
  return problems;
}

function namesMembers(field: NonNullable<ReturnType<typeof fieldOf>>): boolean {
  if (metaOf(field, 'target') === true || metaOf(field, 'newcomer') === true) return true;
  const element = fieldOf(unwrap(field), '0');
  return element !== null && namesMembers(element);
}
