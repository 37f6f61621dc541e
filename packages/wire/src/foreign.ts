/**
 * Recognises other protocols by their first bytes, to tell people that they used the wrong port.
 */

const SIGNATURES: readonly (readonly [RegExp, string])[] = [
  [/^(HTTP\/|(GET|HEAD|POST|PUT|DELETE|OPTIONS|PATCH|CONNECT) )/, 'HTTP'],
  [/^([+-][A-Z]|[*$:]\d)/, "Redis's protocol"],
  [/^\{/, 'JSON'],
];

/** Record types of TLS. */
const ALERT = 0x15;
const HANDSHAKE = 0x16;

/** Names the protocol that the bytes begin with. Returns '' if none is recognised. */
export function foreignProtocol(bytes: Uint8Array, from = 0): string {
  const isTls = (bytes[from] === ALERT || bytes[from] === HANDSHAKE) && bytes[from + 1] === 3;
  if (isTls) return 'TLS';
  const text = String.fromCharCode(...bytes.subarray(from, from + 8));
  return SIGNATURES.find(([begins]) => begins.test(text))?.[1] ?? '';
}
