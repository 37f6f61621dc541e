/** The payloads that members and clients exchange. packages/wire/PROTOCOL.md gives their order. */
import { encodeAfter } from '../../codec/src/index.ts';
import {
  FRAME_KIND,
  type Frame,
  type FrameError,
  field,
  HEADER_BYTES,
  sealFrame,
} from '../../wire/src/index.ts';

export const VERSION = 1;

const { bytes, natural, text } = field;

/** A user's value travels as bytes, so that it may be nested as deeply as in the simulator. */
const FIELDS = {
  /** `from`, `cluster` and `incarnation` are empty for a client. */
  hello: {
    version: natural,
    from: text,
    cluster: text,
    incarnation: text,
    authentication: text,
    nonce: bytes,
  },
  ping: {},
  message: { message: bytes },
  /** Asks for operation numbers above `after`. */
  reserve: { tag: natural, after: natural },
  reserved: { tag: natural, first: natural },
  request: { tag: natural, operation: natural, client: text, f: text, input: bytes },
  output: { tag: natural, output: bytes },
  refused: { tag: natural, reason: text, ask: text },
  /** The outcome is unknown. Unless `mayRetry` is set, a retry would fail in the same way. */
  failed: { tag: natural, reason: text },
};

type Fields = typeof FIELDS;
type Read<Reader> = Reader extends (value: unknown) => infer Value ? Value : never;

/** Fields that older versions neither send nor read. */
interface Optional {
  /** `isBusy` tells the other side that a slow transfer is still in progress (transfers.ts). */
  readonly ping: { readonly isBusy?: unknown };
  readonly failed: { readonly mayRetry?: unknown };
}

export type Packet<Type extends keyof Fields = keyof Fields> = Type extends unknown
  ? { readonly type: Type } & {
      readonly [Key in keyof Fields[Type]]: Read<Fields[Type][Key]>;
    } & (Type extends keyof Optional ? Optional[Type] : unknown)
  : never;

export type Answer = Packet<'reserved' | 'output' | 'refused' | 'failed'>;

export function encodePacket(packet: Packet): Uint8Array {
  return sealFrame(FRAME_KIND.packet, encodeAfter(HEADER_BYTES, packet));
}

export function readPacket({ kind, payload }: Frame): { ok: true; message: Packet } | FrameError {
  return field.readMessage(payload, (value) => {
    if (kind !== FRAME_KIND.packet)
      field.refuse("it belongs to seedraft's Raft, not to a protocol");
    const fields = (value ?? {}) as Record<string, unknown>;
    const type = text(fields.type, 'type');
    if (!Object.hasOwn(FIELDS, type)) field.refuse('its type is unknown');
    const readers: Record<string, (value: unknown, name: string) => unknown> =
      FIELDS[type as keyof Fields];
    for (const [key, read] of Object.entries(readers)) read(fields[key], key);
    return value as Packet;
  });
}
