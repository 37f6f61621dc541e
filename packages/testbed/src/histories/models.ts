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
} from '../../../check/src/index.ts';
import { bundleToImport, UsageError } from '../../../support/src/index.ts';

export interface ModelChoice {
  /** Creates the model, optionally with an initial state. */
  make(initial?: unknown): Model;
  /** Whether a value is a valid initial state. Null if the model accepts none. */
  readonly takes: ((initial: unknown) => boolean) | null;
  /**
   * Where an operation carries its key: inside the input, or beside it. A transaction has `many`
   * keys, and a user's `own` model extracts them itself.
   */
  readonly keys: 'inside' | 'beside' | 'many' | 'own';
}

const anything = (): boolean => true;
const isList = (initial: unknown): boolean => Array.isArray(initial);

const asFactory = (make: (initial?: never) => unknown) => make as (initial?: unknown) => Model;

export const MODELS: Readonly<Record<string, ModelChoice>> = {
  kv: { make: asFactory(kv), takes: anything, keys: 'inside' },
  'namespaced-kv': { make: asFactory(namespacedKv), takes: null, keys: 'inside' },
  'expiring-kv': { make: asFactory(expiringKv), takes: null, keys: 'inside' },
  ring: { make: () => ring() as Model, takes: null, keys: 'inside' },
  register: { make: asFactory(register), takes: anything, keys: 'beside' },
  'cas-register': { make: asFactory(casRegister), takes: anything, keys: 'beside' },
  'multi-register': { make: asFactory(multiRegister), takes: anything, keys: 'many' },
  mutex: { make: asFactory(mutex), takes: (held) => typeof held === 'boolean', keys: 'beside' },
  counter: { make: asFactory(counter), takes: Number.isFinite, keys: 'beside' },
  set: { make: asFactory(set), takes: isList, keys: 'beside' },
  queue: { make: asFactory(queue), takes: isList, keys: 'beside' },
};

const OWN = 'a file with your own, such as ./lock.ts';
export const MODEL_CHOICES = `${Object.keys(MODELS).join(', ')}, or ${OWN}`;

/** Resolves `--model`, which is a name or a file. Throws UsageError. */
export async function chooseModel(name: string): Promise<ModelChoice> {
  if (Object.hasOwn(MODELS, name)) return MODELS[name]!;
  if (/[./\\]/.test(name)) return await userModel(name);

  const isWeaker = /elle|serializ|isolation|snapshot|txn|transaction|append/i.test(name);
  const hint = isWeaker
    ? ' Transactions are checked as single steps (multi-register); for weaker levels of isolation use Elle.'
    : '';
  throw new UsageError(`--model ${name}: the models are ${MODEL_CHOICES}.${hint}`);
}

/** The models that know all these operations. */
export function modelsWith(operations: ReadonlySet<string>): string[] {
  return Object.keys(MODELS).filter((name) => {
    const known = MODELS[name]!.make().operations ?? [];
    return [...operations].every((f) => known.includes(f));
  });
}

async function userModel(file: string): Promise<ModelChoice> {
  const { module } = await bundleToImport(file, '--model');
  const { default: given } = (await import(pathToFileURL(module).href)) as { default?: unknown };
  if (typeof given === 'function') {
    return { make: (initial) => assertModel(file, given(initial)), takes: anything, keys: 'own' };
  }
  const model = assertModel(file, given);
  return { make: () => model, takes: null, keys: 'own' };
}

function assertModel(file: string, model: unknown): Model {
  const { initial, step, key, isReadOnly } = (model ?? {}) as Partial<Model>;
  if ([initial, step, key, isReadOnly].every((one) => typeof one === 'function')) {
    return model as Model;
  }
  throw new UsageError(
    `${file}: its default export is not a model. Write export default defineModel({...}).`,
  );
}
