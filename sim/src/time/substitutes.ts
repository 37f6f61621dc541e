/** What the trapped functions of ambient.ts return, given a simulated clock and random words. */
import { TEMPORAL_CLOCKS } from './temporal.ts';

type NodeBuffer = Uint8Array & { toString(encoding: 'hex'): string };

const newBuffer = (size: number): NodeBuffer =>
  (globalThis as unknown as { Buffer: { alloc(size: number): NodeBuffer } }).Buffer.alloc(size);

export interface Source {
  clocks(): { readonly date: number; readonly uptime: number };
  /** A random uint32. */
  word(): number;
}

const fraction = ({ word }: Source): number =>
  ((word() >>> 5) * 0x400_0000 + (word() >>> 6)) / (Number.MAX_SAFE_INTEGER + 1);
const uptime = ({ clocks }: Source): number => clocks().uptime;

function filled<View extends ArrayBufferView | ArrayBuffer>(
  { word }: Source,
  view: View,
  offset = 0,
  size = Infinity,
): View {
  const bytes = ArrayBuffer.isView(view)
    ? new Uint8Array(view.buffer, view.byteOffset, view.byteLength)
    : new Uint8Array(view);
  for (let at = offset; at < Math.min(bytes.length, offset + size); at += 1) bytes[at] = word();
  return view;
}

function uuid(source: Source, version: 4 | 7): string {
  const bytes = filled(source, newBuffer(16));
  bytes[6] = (bytes[6]! & 0x0f) | (version << 4);
  bytes[8] = (bytes[8]! & 0x3f) | 0x80;
  const time = version === 7 ? Math.floor(source.clocks().date).toString(16).padStart(12, '0') : '';
  const digits = time + bytes.toString('hex').slice(time.length);
  return digits.replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

function randomInt(source: Source, first: number, second?: number): number {
  const [min, max] = second === undefined ? [0, first] : [first, second];
  if (!Number.isSafeInteger(min) || !Number.isSafeInteger(max) || max <= min) {
    throw new RangeError(`randomInt needs two integers, the lower first, not ${min} and ${max}`);
  }
  return min + Math.floor(fraction(source) * (max - min));
}

function hrtime(source: Source, [seconds, nanoseconds] = [0, 0]): [number, number] {
  const since = uptime(source) - seconds * 1000 - nanoseconds / 1e6;
  const whole = Math.floor(since / 1000);
  return [whole, (since - whole * 1000) * 1e6];
}

/** The replacement for each intercepted function. Time stands still while a handler runs. */
export const SUBSTITUTES = new Map<string, (source: Source, ...given: never[]) => unknown>([
  ['Date', ({ clocks }) => clocks().date],
  ['Date.now', ({ clocks }) => clocks().date],
  ...TEMPORAL_CLOCKS.map(
    ([name, read]) =>
      [
        `Temporal.Now.${name}`,
        ({ clocks }: Source, zone: unknown = 'UTC') => read(clocks().date, zone),
      ] as const,
  ),
  ['performance.now', uptime],
  ['performance.timeOrigin', ({ clocks }) => clocks().date - clocks().uptime],
  ['process.uptime', (source) => uptime(source) / 1000],
  ['process.hrtime', hrtime],
  ['process.hrtime.bigint', (source) => BigInt(uptime(source)) * 1_000_000n],
  ['Math.random', fraction],
  ['crypto.randomUUID', (source) => uuid(source, 4)],
  ['crypto.randomUUIDv7', (source) => uuid(source, 7)],
  ['crypto.getRandomValues', filled],
  ['crypto.randomFillSync', filled],
  ['crypto.randomBytes', (source, size: number) => filled(source, newBuffer(size))],
  ['crypto.randomInt', randomInt],
]);
