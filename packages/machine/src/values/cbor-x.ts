/**
 * The calls of cbor-x, which keeps its buffer and its mode between them. A time limit or a stack
 * overflow can end a call while those are half updated, and later calls would then return wrong
 * values without an error. So a call that follows an unfinished one first resets all of that state.
 */
import { clearSource, Decoder, Encoder } from 'cbor-x/index-no-eval';

const OPTIONS = {
  useRecords: false,
  mapsAsObjects: true,
  variableMapSize: true,
  tagUint8Array: false,
  copyBuffers: true,
} as const;

/** This is the size with which cbor-x begins. */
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
  // The source and the buffer belong to the module of cbor-x, so new instances would inherit them.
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
