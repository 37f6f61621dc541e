/** Checks of the parts of a definition. Each throws a TypeError that names the part's path. */
import type { Schema } from '../../codec/src/index.ts';

type Fields = Readonly<Record<string, unknown>>;

export function schemaOf(path: string, value: unknown): Schema {
  if (typeof (value as Schema | null)?.['~standard']?.validate === 'function')
    return value as Schema;
  return fail(`${path} must be a Standard Schema, such as z.object({ ... }) of zod`);
}

export function anyFunctionOf<F>(path: string, value: unknown): F {
  if (typeof value !== 'function') fail(`${path} must be a function`);
  return value as F;
}

export const isAsync = (value: unknown): boolean =>
  Object.prototype.toString.call(value) === '[object AsyncFunction]';

export function functionOf<F>(path: string, value: unknown): F {
  if (isAsync(value)) fail(`${path} must be synchronous: remove async`);
  return anyFunctionOf(path, value);
}

export function fieldsOf(path: string, value: unknown, keys?: readonly string[]): Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    fail(`${path} must be an object`);
  }
  const unknown = Object.keys(value).find((key) => keys?.includes(key) === false);
  if (unknown !== undefined)
    fail(`${path} has the unknown key ${unknown}; use ${keys!.join(', ')}`);
  return value as Fields;
}

export function fail(message: string): never {
  throw new TypeError(message);
}
