/**
 * Wraps cbor-x, which keeps its buffer and its mode between calls. A time limit or a stack overflow
 * can interrupt a call while that state is half updated, and later calls would then silently return
 * wrong values. So the first call after an interrupted one resets all of that state.
 */
import { clearSource, Decoder, Encoder } from 'cbor-x/index-no-eval';

const OPTIONS = {
  useRecords: false,
  mapsAsObjects: true,
  variableMapSize: true,
  tagUint8Array: false,
  copyBuffers: true,
} as const;

/** This is the initial buffer size of cbor-x. */
const BUFFER_BYTES = 8192;

interface Codec {
  readonly compact: Encoder;
  /** This encoder keeps -0, which the compact one writes as 0. */
  readonly floats: Encoder;
  readonly decoder: Decoder;
}

/** A call takes the codec from here, and puts it back only if it has finished. */
let idle: Codec | null = null;

function createCodec(): Codec {
  const compact = new Encoder(OPTIONS) as Encoder & { useBuffer(buffer: Buffer): void };
  const floats = new Encoder({ ...OPTIONS, alwaysUseFloat: true });
  // cbor-x keeps its source and buffer in module variables, which new instances would inherit.
  clearSource();
  compact.useBuffer(Buffer.allocUnsafeSlow(BUFFER_BYTES));
  return { compact, floats, decoder: new Decoder(OPTIONS) };
}

function takeCodec(): Codec {
  const codec = idle ?? createCodec();
  idle = null;
  return codec;
}

/** Returns a view of the encoder's buffer. */
export function writeCbor(value: unknown, hasNegativeZero: boolean): Uint8Array {
  const codec = takeCodec();
  const bytes = (hasNegativeZero ? codec.floats : codec.compact).encode(value);
  idle = codec;
  return bytes;
}

export function readCbor(bytes: Uint8Array): unknown {
  const codec = takeCodec();
  const value: unknown = codec.decoder.decode(bytes);
  idle = codec;
  return value;
}
