/**
 * A message between members after the handshake, from version 2 on. It tells at which addresses the
 * sender reached others, if the log has different ones, and whether the sender asks for a sign of
 * life. Raft does not use it.
 */

import { encodeAfter } from 'seedraft/codec';
import type { MemberId } from 'seedraft/core';
import * as field from './field.ts';
import { FRAME_KIND, type Frame, HEADER_BYTES, sealFrame } from './frame.ts';
import { type FrameError, flaw } from './validation.ts';

export interface AddressUpdate {
  /** The receiver answers with a message that does not ask. */
  readonly asks: boolean;
  readonly moved: readonly { readonly id: MemberId; readonly address: string }[];
}

export function encodeAddressUpdate({ asks, moved }: AddressUpdate): Uint8Array {
  const tuple = [asks, moved.map(({ id, address }) => [id, address])];
  return sealFrame(FRAME_KIND.whereabouts, encodeAfter(HEADER_BYTES, tuple));
}

export function readAddressUpdateFrame(
  frame: Frame,
): { readonly ok: true; readonly message: AddressUpdate } | FrameError {
  if (frame.kind !== FRAME_KIND.whereabouts) return flaw('WRONG_KIND', 'these are no whereabouts');
  return field.readMessage(frame.payload, (value) => {
    const [asks, moved] = field.tuple(value, 2, 'whereabouts');
    return {
      asks: field.flag(asks, 'asks'),
      moved: field.list(moved, 'moved').map((one) => {
        const [id, address] = field.tuple(one, 2, 'moved');
        return { id: field.identity(id, 'id'), address: field.text(address, 'address') };
      }),
    };
  });
}
