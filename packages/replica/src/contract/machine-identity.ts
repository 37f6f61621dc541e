/**
 * Which state machine a member runs, or some data belongs to. Another machine would apply the log
 * as unknown commands, and its next snapshot would replace the state. So identities are compared at
 * a start, between members, at a join and in a restore, all by the rule in this file.
 */
import { hash64, hexOf } from '../../../codec/src/index.ts';
import { unwrapped } from './classes.ts';
import { HAS_NO_TABLES, HAS_TABLES } from './evaluation.ts';
import type { MachineInfo, StateMachine } from './ports.ts';

/** Data that 0.10.0 wrote for the key-value store or for a class is `unknown`. */
const KINDS = ['store', 'class', 'definition', 'tables', 'unknown'] as const;

export interface MachineIdentity {
  readonly kind: (typeof KINDS)[number];
  readonly name: string | null;
  /**
   * Hashes of the names of a definition's commands and fields, or of the text of a class's methods.
   * A machine without a name is recognised by those that it keeps, so it may change step by step.
   */
  readonly traits: readonly string[];
  /** The label of the machine whose data this one is declared to continue. */
  readonly previous?: string | undefined;
}

const NAME = /^[\p{ID_Continue}$.-]{1,64}$/u;
/** What an object literal and an anonymous default export are called, also in a bundle. */
const NO_NAME = /^(Object|(.*_)?default\d*)$/;
const METHODS = ['apply', 'query', 'snapshot', 'restore'] as const;
/** The identity travels in every announcement, so a large definition gives only its first names. */
const MAX_TRAITS = 32;
/** These prefixes are no hex digits. Only a replayed definition has its version as a trait. */
const FIELD = 's';
const VERSION = 'v';

export const MACHINE_LABEL = /^(store|unknown|(class|definition|tables)(:[\w%.-]+|@[0-9a-f]{8})?)$/;

export function identityOf(given: StateMachine, previous?: string): MachineIdentity {
  const machine = unwrapped(given);
  const { machineInfo: info, fieldNames = [] } = machine;
  if (machine.isKeyValueStore) return { kind: 'store', name: null, traits: [], previous };
  if (info === undefined) {
    const texts = METHODS.map((method) => String(machine[method]));
    // All bound functions have the same text.
    const traits = traitsOf(texts.filter((text) => !text.includes('[native code]')));
    const name = (declaredNameOf(machine) as string | undefined) ?? classNameOf(machine);
    return { kind: 'class', name, traits, previous };
  }
  const traits = [
    ...(info.hasTables ? [] : [VERSION + info.version]),
    ...traitsOf(fieldNames).map((trait) => FIELD + trait),
    ...traitsOf(info.commands),
  ];
  return { ...identityOfDefinition(info), traits, previous };
}

/** For data or a member of 0.10.0, which names only a definition. Null is any other machine. */
export function identityOfDefinition(
  info: Pick<MachineInfo, 'name' | 'hasTables'> | null | undefined,
): MachineIdentity {
  if (!info) return { kind: 'unknown', name: null, traits: [] };
  return { kind: info.hasTables ? 'tables' : 'definition', name: info.name, traits: [] };
}

/** Null unless a class has declared a name that cannot be used. */
export function whyNameRefused(machine: StateMachine): string | null {
  const name = declaredNameOf(unwrapped(machine));
  if (name === undefined || (typeof name === 'string' && NAME.test(name))) return null;
  return "machineName must be a text of 1 to 64 letters, digits, dots, dashes or underscores, as in machineName = 'bank'.";
}

/** The property may be static. */
const declaredNameOf = (machine: StateMachine): unknown =>
  machine.machineName ?? Object(machine.constructor).machineName;

/** By class: its name in the source, if seedraft's own bundle has given it another. */
export const SOURCE_NAMES = new WeakMap<object, string>();

function classNameOf({ constructor: given }: StateMachine): string | null {
  const name: unknown = SOURCE_NAMES.get(given) ?? given?.name;
  if (typeof name !== 'string' || NO_NAME.test(name)) return null;
  // A bundler calls a class `_Bank` if it refers to itself.
  const plain = name.replace(/^_+/, '');
  return NAME.test(plain) ? plain : null;
}

const traitOf = (text: string): string => hexOf(hash64(text).lo);
const traitsOf = (texts: readonly string[]): string[] => texts.slice(0, MAX_TRAITS).map(traitOf);

export const isDefinition = ({ kind }: MachineIdentity): boolean =>
  kind === 'definition' || kind === 'tables';

/** Whether its data cannot be served without `--machine`. */
export const isUsersMachine = ({ kind }: MachineIdentity): boolean =>
  kind !== 'store' && kind !== 'unknown';

// --- as text

/** One word for a shell, such as `store`, `class:Bank` or, without a name, `tables@9f3a11c2`. */
export function labelOf({ kind, name, traits }: MachineIdentity): string {
  if (name !== null) return `${kind}:${encodeURIComponent(name)}`;
  return traits.length === 0 ? kind : `${kind}@${traitOf(`${traits}`)}`;
}

/** What data records of its machine: `LABEL`, or `LABEL/TRAITS` if that has no name. */
export function recordOf(identity: MachineIdentity): string {
  const { name, traits } = identity;
  return labelOf(identity) + (name === null && traits.length > 0 ? `/${traits.join('.')}` : '');
}

/** What a member tells its peers: `LABEL/TRAITS/PREVIOUS`. */
export function announcementOf(identity: MachineIdentity): string {
  return [labelOf(identity), identity.traits.join('.'), identity.previous ?? ''].join('/');
}

/** Reads a record or an announcement. Returns null if the text is missing, or is neither. */
export function readIdentity(text: string | null | undefined): MachineIdentity | null {
  const [label = '', traits, previous] = text?.split('/') ?? [];
  const kind = KINDS.find((one) => label.startsWith(one));
  if (kind === undefined || !MACHINE_LABEL.test(label)) return null;
  const [, name] = label.split(':');
  try {
    return {
      kind,
      name: name === undefined ? null : decodeURIComponent(name),
      traits: traits ? traits.split('.') : [],
      previous: previous || undefined,
    };
  } catch {
    return null;
  }
}

// --- the comparison

/** Whether `own` may go on with the data of `owner`. A machine without a name may get one. */
export function mayContinue(owner: MachineIdentity, own: MachineIdentity): boolean {
  if (!haveOneFormat(owner, own)) return false;
  if (owner.kind === 'unknown' || own.previous === labelOf(owner)) return true;
  if (owner.kind !== own.kind) return false;
  if (owner.name !== null) return owner.name === own.name;
  // 0.10.0 recorded no traits of a definition. A class has none if all its methods are bound.
  if (owner.traits.length === 0) return isDefinition(own) || labelOf(own) === labelOf(owner);
  return areAlike(owner, own);
}

/**
 * Half of the smaller machine must be in the other, so that additions and their rollback always
 * pass. Classes need more, since unrelated ones often have equal `snapshot` and `restore`.
 */
function areAlike(one: MachineIdentity, other: MachineIdentity): boolean {
  const common = one.traits.filter((trait) => other.traits.includes(trait));
  const count = (traits: readonly string[], prefix: string): number =>
    traits.filter((trait) => trait.startsWith(prefix)).length;
  // Without a migration, a replayed definition needs the fields of its snapshot.
  const needsField = count(common, VERSION) > 0 && count(one.traits, FIELD) > 0;
  if (needsField && count(common, FIELD) === 0) return false;

  const size = (traits: readonly string[]): number => traits.length - count(traits, VERSION);
  const shared = size(common);
  const half = Math.min(size(one.traits), size(other.traits)) / 2;
  return shared > 0 && (one.kind === 'class' ? shared > half : shared >= half);
}

/** A class may extend or wrap the key-value store, but only a definition reads a definition's data. */
function haveOneFormat(one: MachineIdentity, other: MachineIdentity): boolean {
  return one.kind === other.kind || !(isDefinition(one) || isDefinition(other));
}

export function describeMachine({ kind, name }: MachineIdentity): string {
  if (kind === 'store') return 'the key-value store';
  if (kind === 'unknown') return 'the key-value store or a class';
  if (kind === 'class') return name === null ? 'a class without a name' : `the class ${name}`;
  return name === null ? 'a definition without a name' : `the machine ${name}`;
}

/**
 * Why `own` may not go on with the data of `owner`, and what to do; or null if it may. The text
 * continues a sentence whose subject is that data.
 */
export function whyNotContinue(owner: MachineIdentity, own: MachineIdentity): string | null {
  if (mayContinue(owner, own)) return null;
  const isSameName = owner.name === null || owner.name === own.name;
  if (isDefinition(owner) && isDefinition(own) && owner.kind !== own.kind && isSameName)
    return `${owner.kind === 'tables' ? HAS_TABLES : HAS_NO_TABLES}.`;

  const [its, ours] = [describeMachine(owner), describeMachine(own)];
  const cause =
    its === ours
      ? `belongs to another ${own.kind === 'class' ? 'class without a name: too few of their methods are equal' : 'definition without a name: they have too few commands and fields in common'}. A machine with a name may change freely.`
      : `belongs to ${its}, not to ${ours}.`;
  const remedy =
    owner.kind === 'store'
      ? 'To run the store, leave out --machine (machine of createNode).'
      : 'To run that state machine, give it as --machine FILE (machine of createNode).';
  if (!haveOneFormat(owner, own)) return `${cause} ${remedy}`;
  const naming =
    owner.kind === 'class' && own.kind === 'class' && owner.name !== null
      ? ` A class that was only renamed or minified can instead keep its name: machineName = '${owner.name}'.`
      : '';
  return `${cause} ${remedy} ${declaringChange(owner)}${naming}`;
}

export function declaringChange(owner: MachineIdentity): string {
  return `If the change is deliberate, and this state machine reads that data, add \`--previous-machine ${labelOf(owner)}\` (previousMachine of createNode).`;
}
