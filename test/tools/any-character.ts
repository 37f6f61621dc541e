import * as fc from 'fast-check';

const FIRST_SURROGATE = 0xd800;
const SURROGATES = 0x800;

/**
 * Draws the same characters as fast-check's unit `binary`. That unit builds a map of all 1.1
 * million, which takes over a second and slows every later garbage collection of the worker.
 */
export const anyCharacter = fc.nat(0x10ffff - SURROGATES).map(
  (index) => String.fromCodePoint(index < FIRST_SURROGATE ? index : index + SURROGATES),
  // With this inverse, fast-check also tries its list of harmful strings, such as `__proto__`.
  (text) => {
    if (!/^\P{Surrogate}$/u.test(text)) throw new Error('This text is not one character.');
    const code = text.codePointAt(0);
    return code < FIRST_SURROGATE ? code : code - SURROGATES;
  },
);
