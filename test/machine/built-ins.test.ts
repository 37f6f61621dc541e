import { expect, test } from 'vitest';
import { BuiltIns } from '../../packages/testbed/src/machine/checks/built-ins.ts';

const { defineProperty, getOwnPropertyDescriptors, entries } = Object;

/** Nothing else may run while the function is replaced. */
function pathAfterReplacing(object, key, builtIns) {
  const original = object[key];
  object[key] = 'replaced';
  try {
    builtIns.restore();
    return null;
  } catch (error) {
    return object[key] === original ? error.path : 'not restored';
  } finally {
    object[key] = original;
  }
}

test('every function of Object and its prototype is restored and named, also a polyfill', () => {
  defineProperty(Object, 'polyfill', { value: () => {}, writable: true, configurable: true });
  try {
    const builtIns = new BuiltIns();
    const paths = entries({ Object, 'Object.prototype': Object.prototype }).flatMap(
      ([name, object]) =>
        entries(getOwnPropertyDescriptors(object))
          .filter(([, { writable }]) => writable)
          .map(([key]) => [pathAfterReplacing(object, key, builtIns), `${name}.${key}`]),
    );

    expect(paths.map(([found]) => found)).toEqual(paths.map(([, expected]) => expected));
    expect(paths.length).toBeGreaterThan(30);
  } finally {
    delete Object.polyfill;
  }
});
