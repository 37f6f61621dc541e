/** The models of `seedraft check`, by name, and those that users write. */
import { pathToFileURL } from 'node:url';
import {
  casRegister,
  counter,
  expiringKv,
  kv,
  type Model,
  multiRegister,
  mutex,
  namespacedKv,
  queue,
  register,
  ring,
  set,
} from 'seedraft/check';
import { UsageError } from '../../support/exit-codes.ts';
import { bundleConfig } from '../config/bundle.ts';

export interface ModelChoice {
  /** With an initial state, if it takes one. */
  make(initial?: unknown): Model;
  /** Initial states that it takes; null: none. */
  readonly takes: ((initial: unknown) => boolean) | null;
  /**
   * Where operations bear the key of their object: inside the input or beside it; a transaction has
   * many. A user's own model sees to it.
   */
  readonly keys: 'inside' | 'beside' | 'many' | 'own';
}

const anything = (): boolean => true;
const isList = (initial: unknown): boolean => Array.isArray(initial);

const as = (make: (initial?: never) => unknown) => make as (initial?: unknown) => Model;

export const MODELS: Readonly<Record<string, ModelChoice>> = {
  kv: { make: as(kv), takes: anything, keys: 'inside' },
  'namespaced-kv': { make: as(namespacedKv), takes: null, keys: 'inside' },
  'expiring-kv': { make: as(expiringKv), takes: null, keys: 'inside' },
  ring: { make: () => ring() as Model, takes: null, keys: 'inside' },
  register: { make: as(register), takes: anything, keys: 'beside' },
  'cas-register': { make: as(casRegister), takes: anything, keys: 'beside' },
  'multi-register': { make: as(multiRegister), takes: anything, keys: 'many' },
  mutex: { make: as(mutex), takes: (held) => typeof held === 'boolean', keys: 'beside' },
  counter: { make: as(counter), takes: Number.isFinite, keys: 'beside' },
  set: { make: as(set), takes: isList, keys: 'beside' },
  queue: { make: as(queue), takes: isList, keys: 'beside' },
};

const OWN = 'a file with your own, such as ./lock.ts';
export const KNOWN = `${Object.keys(MODELS).join(', ')}, or ${OWN}`;

/** `--model`: a name, or a file. Throws UsageError. */
export async function chooseModel(name: string): Promise<ModelChoice> {
  if (Object.hasOwn(MODELS, name)) return MODELS[name]!;
  if (/[./\\]/.test(name)) return await ownModel(name);
  const isWeaker = /elle|serializ|isolation|snapshot|txn|transaction|append/i.test(name);
  const hint = isWeaker
    ? ' Transactions are judged as single steps (multi-register); for weaker levels of isolation use Elle.'
    : '';
  throw new UsageError(`--model ${name}: known are ${KNOWN}.${hint}`);
}

/** The models that know all these operations. */
export function modelsWith(operations: ReadonlySet<string>): string[] {
  return Object.keys(MODELS).filter((name) => {
    const known = MODELS[name]!.make().operations ?? [];
    return [...operations].every((f) => known.includes(f));
  });
}

async function ownModel(file: string): Promise<ModelChoice> {
  const { module } = await bundleConfig(file, '--model');
  const { default: given } = (await import(pathToFileURL(module).href)) as { default?: unknown };
  if (typeof given === 'function') {
    return { make: (initial) => checked(file, given(initial)), takes: anything, keys: 'own' };
  }
  const model = checked(file, given);
  return { make: () => model, takes: null, keys: 'own' };
}

function checked(file: string, model: unknown): Model {
  const { initial, step, key, isReadOnly } = (model ?? {}) as Partial<Model>;
  if ([initial, step, key, isReadOnly].every((one) => typeof one === 'function')) {
    return model as Model;
  }
  throw new UsageError(
    `${file}: its default export is no model. Write export default defineModel({...}).`,
  );
}
