/**
 * Order-preserving encodings for the parts of row keys. Rows sort by the bytes of their keys, so
 * numbers and texts are encoded to sort in their natural order. No encoded number is a prefix of
 * another.
 */

/** Encodes a non-negative integer: its length in bytes, then its bytes. */
export function numberPart(value: number): string {
  let bytes = '';
  for (let rest = value; rest > 0; rest = Math.floor(rest / 256)) {
    bytes = String.fromCharCode(rest % 256) + bytes;
  }
  return String.fromCharCode(bytes.length) + bytes;
}

export function endOfNumber(row: string, from: number): number {
  return from + 1 + row.charCodeAt(from);
}

export function numberAt(row: string, from: number): number {
  let value = 0;
  for (let at = from + 1; at < endOfNumber(row, from); at += 1) {
    value = value * 256 + row.charCodeAt(at);
  }
  return value;
}

/** Terminates a text. No text contains these bytes, and they sort before any continuation of it. */
export const AFTER_TEXT = '\0\0';
export const DELETIONS_ROW = 'w';
/** Comes after all texts. */
export const LAST = '\xff';

/**
 * Encodes a text so that it sorts by its UTF-16 units: each unit like a code point in UTF-8, and
 * zero as 00 01. ASCII texts, which nearly all keys are, stay as they are.
 */
export function textPart(text: string): string {
  let at = 0;
  while (at < text.length && isPlain(text.charCodeAt(at))) at += 1;
  if (at === text.length) return text;

  let part = text.slice(0, at);
  for (; at < text.length; at += 1) {
    const unit = text.charCodeAt(at);
    if (isPlain(unit)) part += text[at];
    else if (unit === 0) part += '\0\x01';
    else if (unit < 0x800) part += String.fromCharCode(0xc0 | (unit >> 6), 0x80 | (unit & 0x3f));
    else {
      const middle = 0x80 | ((unit >> 6) & 0x3f);
      part += String.fromCharCode(0xe0 | (unit >> 12), middle, 0x80 | (unit & 0x3f));
    }
  }
  return part;
}

/** The text from `from` to the end of the row's key. */
export function textAt(row: string, from: number): string {
  let at = from;
  while (at < row.length && isPlain(row.charCodeAt(at))) at += 1;
  let text = row.slice(from, at);
  while (at < row.length) {
    const first = row.charCodeAt(at);
    const second = row.charCodeAt(at + 1) & 0x3f;
    if (isPlain(first)) {
      text += row[at];
      at += 1;
    } else if (first < 0xe0) {
      text += String.fromCharCode(first === 0 ? 0 : ((first & 0x1f) << 6) | second);
      at += 2;
    } else {
      const third = row.charCodeAt(at + 2) & 0x3f;
      text += String.fromCharCode(((first & 0x0f) << 12) | (second << 6) | third);
      at += 3;
    }
  }
  return text;
}

function isPlain(unit: number): boolean {
  return unit > 0 && unit < 0x80;
}
