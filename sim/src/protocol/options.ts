/** Checks the options of `defineProtocol`. */

import { isFields } from '../../../packages/codec/src/index.ts';
import { shown } from '../values/show.ts';
import { CLIENT_TYPES } from './contract.ts';
import type { Protocol } from './protocol.ts';
import { fixedCount, MAX_MEMBERS, sizesOf } from './roster.ts';

/** The key of a message in flight has six bits for its type. */
const MAX_TYPES = 60;
const ROLE = /^[a-z][a-z0-9-]*$/;

/** Returns a message if the protocol's definition is malformed, and null otherwise. */
export function validateProtocol(value: unknown): string | null {
  if (typeof value !== 'object' || value === null)
    return 'protocol must be what defineProtocol({ ... }) returns';
  const protocol = value as Protocol;
  if (typeof protocol.name !== 'string' || protocol.name === '') return 'a protocol needs a name';
  return (
    checkLists(protocol) ??
    checkFunctions(protocol) ??
    checkSizes(protocol) ??
    checkRoles(protocol) ??
    checkNumbers(protocol) ??
    checkMayBeDown(protocol) ??
    checkNamedRoles(protocol, 'mayLose') ??
    checkNamedRoles(protocol, 'serving') ??
    checkRules(protocol)
  );
}

const isNames = (list: unknown): boolean =>
  Array.isArray(list) && list.every((one) => typeof one === 'string');
const isCount = (count: unknown): count is number => Number.isInteger(count) && Number(count) >= 0;
const isSize = (size: unknown): boolean => isCount(size) && size >= 1 && size <= MAX_MEMBERS;
function mustBe(protocol: Protocol, key: keyof Protocol, what: string): string {
  return `the option ${key} of ${protocol.name} must be ${what}, not ${shown(protocol[key], 100)}`;
}

function checkLists(protocol: Protocol): string | null {
  const { name, messages } = protocol;
  if (!isNames(messages)) {
    return `the option messages of ${name} must list the type of every message: messages: ['Write', 'Ack']`;
  }
  if (messages.length > MAX_TYPES)
    return `the option messages of ${name} may list at most ${MAX_TYPES} types`;
  if (new Set([...messages, ...CLIENT_TYPES]).size < messages.length + CLIENT_TYPES.length) {
    return `the option messages of ${name} must list each type only once, and must not list ${CLIENT_TYPES.join(' or ')}`;
  }
  if (typeof (protocol.sendsToSelf ?? false) !== 'boolean')
    return mustBe(protocol, 'sendsToSelf', 'true or false');
  for (const key of ['moments', 'faults', 'without', 'serving'] as const) {
    const list = protocol[key];
    if (list !== undefined && !isNames(list)) return mustBe(protocol, key, 'a list of names');
  }
  return null;
}

function checkFunctions(protocol: Protocol): string | null {
  const { name, member, workload, model } = protocol;
  if (typeof member !== 'function') {
    return `the option member of ${name} must be a function that starts a member: member: (ports) => ({ step(input) { ... }, state() { ... } })`;
  }
  if (workload !== undefined && typeof workload !== 'function') {
    return `the option workload of ${name} must be a function that creates a client: workload: (client) => ({ next: (draw) => ... })`;
  }
  for (const key of ['model', 'history', 'recovers'] as const) {
    if (workload !== undefined || protocol[key] === undefined) continue;
    return `the option ${key} of ${name} checks what clients see, but the protocol has no clients: add workload: (client) => ({ next: (draw) => ... })`;
  }
  for (const key of ['leads', 'recovering', 'history'] as const) {
    if (typeof (protocol[key] ?? member) !== 'function') return mustBe(protocol, key, 'a function');
  }
  if (model === undefined || isFields(model)) return null;
  return `the option model of ${name} must be a model of seedraft/check, such as model: register()`;
}

function checkSizes(protocol: Protocol): string | null {
  const { name, members, sizes } = protocol;
  if (sizes !== undefined) {
    if (members !== undefined) return `${name} has both sizes and members; remove members`;
    if (Array.isArray(sizes) && sizes.length > 0 && sizes.every(isSize)) return null;
    return mustBe(protocol, 'sizes', `a list of numbers from 1 to ${MAX_MEMBERS}`);
  }
  if (members === undefined) return null;
  const [fewest, most] = Array.isArray(members) ? members : [members, members];
  if (isSize(fewest) && isSize(most) && fewest <= most) return null;
  return mustBe(protocol, 'members', `a number or [fewest, most], from 1 to ${MAX_MEMBERS}`);
}

function checkRoles(protocol: Protocol): string | null {
  const { name, roles } = protocol;
  if (roles === undefined) return null;
  const counts = isFields(roles) ? Object.values(roles) : [];
  const rests = counts.filter((count) => count === 'rest').length;
  if (counts.length === 0 || rests > 1 || counts.filter(isSize).length + rests < counts.length) {
    const example = "{ coordinator: 1, participant: 'rest' }";
    return mustBe(protocol, 'roles', `numbers of members and at most one 'rest', as in ${example}`);
  }
  const odd = Object.keys(roles).find((role) => !ROLE.test(role));
  if (odd !== undefined) {
    return `the role ${odd} of ${name} must begin with a letter, and have only a-z, 0-9 and -`;
  }
  const fewest = fixedCount(roles) + rests;
  if (fewest > MAX_MEMBERS)
    return `the roles of ${name} may have at most ${MAX_MEMBERS} members, not ${fewest}`;
  const unfit = sizesOf(protocol).find((size) => (rests > 0 ? size < fewest : size !== fewest));
  if (unfit === undefined) return null;
  const key = protocol.members === undefined ? `sizes: [${fewest}]` : `members: ${fewest}`;
  return `the roles of ${name} need ${rests > 0 ? 'at least ' : ''}${fewest} members, not ${unfit}; write ${key}`;
}

function checkNumbers(protocol: Protocol): string | null {
  for (const key of ['recovers', 'settles'] as const) {
    if (!((protocol[key] ?? 0) >= 0)) return mustBe(protocol, key, 'a number of milliseconds');
  }
  const { mayLose = 0, clockDriftBound: bound = 0 } = protocol;
  if (!(isFields(mayLose) ? Object.values(mayLose).every(isCount) : mayLose >= 0))
    return mustBe(protocol, 'mayLose', 'a number of disks, or one for each role');
  if (typeof bound === 'number' && bound >= 0 && bound <= 0.5) return null;
  return mustBe(protocol, 'clockDriftBound', 'a number from 0 to 0.5, such as 0.01 for 1 %');
}

function checkMayBeDown(protocol: Protocol): string | null {
  const { name, mayBeDown, recovering } = protocol;
  if (mayBeDown === undefined) {
    if (recovering === undefined) return null;
    return `the option recovering of ${name} has no effect without a limit on the members that are down; add mayBeDown: 'minority'`;
  }
  const limits = isFields(mayBeDown) ? Object.values(mayBeDown) : [mayBeDown];
  if (!limits.every((limit) => limit === 'minority' || isCount(limit))) {
    return mustBe(protocol, 'mayBeDown', "a number, 'minority', or one of those for each role");
  }
  return checkNamedRoles(protocol, 'mayBeDown');
}

function checkNamedRoles(
  protocol: Protocol,
  key: 'mayBeDown' | 'mayLose' | 'serving',
): string | null {
  const { name, roles = {}, [key]: given } = protocol;
  if (Array.isArray(given) && given.length === 0) return mustBe(protocol, key, 'at least one role');
  const named: string[] = Array.isArray(given) ? given : isFields(given) ? Object.keys(given) : [];
  const unknown = named.find((role) => !Object.hasOwn(roles, role));
  if (unknown === undefined) return null;
  return `the option ${key} of ${name} names the role ${unknown}, which the option roles does not list`;
}

function checkRules({ name, rules = [] }: Protocol): string | null {
  const isValid =
    Array.isArray(rules) &&
    rules.every((rule) => typeof rule?.name === 'string' && typeof rule.watch === 'function');
  if (isValid) return null;
  return `a rule of ${name} needs name, definition and watch: () => ({ check(view, event) { ... } })`;
}
