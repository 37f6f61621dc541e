/**
 * Parses numbers without rounding, which could turn two values into one and a violation into a
 * pass. A number that survives a round trip through a double becomes a number. Any other becomes a
 * canonical text: 5577006791947779410, 1e400, 0.10000000000000000001.
 */

/** Longer integers are written with an exponent. */
const MAX_DIGITS = 40;

/** The value of a decimal number, as JSON or EDN write it. */
export function exactNumber(text: string): number | string {
  const value = Number(text);
  if (text.length < 16 && Number.isSafeInteger(value)) return value === 0 ? 0 : value;

  const [, sign = '', whole = '', fraction = '', power = '0'] =
    /^([-+]?)0*(\d*)\.?(\d*)(?:[eE]([-+]?\d+))?$/.exec(text)!;
  const digits = `${whole}${fraction}`.replace(/^0+/, '').replace(/0+$/, '');
  if (digits === '') return 0;
  const zeros = /0*$/.exec(`${whole}${fraction}`)![0].length;
  const exponent = Number(power) - fraction.length + zeros;

  if (exponent < 0) {
    const printed = digits.length <= 100 && Number.isFinite(value) && value !== 0;
    if (printed && digitsOf(value, digits.length) === digits) return value;
  } else if (Number.isSafeInteger(value)) {
    return value;
  }

  const minus = sign === '-' ? '-' : '';
  if (exponent < 0 || digits.length + exponent > MAX_DIGITS) return `${minus}${digits}e${exponent}`;
  return `${minus}${digits}${'0'.repeat(exponent)}`;
}

function digitsOf(value: number, count: number): string {
  const [mantissa] = Math.abs(value)
    .toExponential(count - 1)
    .split('e');
  return mantissa!.replace('.', '');
}
