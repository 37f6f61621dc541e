/**
 * A message between members after the handshake, from version 2 on. It lists the addresses at which
 * the sender reached other members, where they differ from the log, and doubles as a ping. Raft
 * does not use it.
 */

import { encodeAfter } from '../../codec/src/index.ts';
import type { MemberId } from '../../core/src/index.ts';
import * as field from './field.ts';
import { FRAME_KIND, type Frame, HEADER_BYTES, sealFrame } from './frame.ts';
import { type FrameError, frameError } from './validation.ts';

export interface AddressUpdate {
  /** True if the receiver must answer, with an update that does not ask. */
  readonly asks: boolean;
  readonly moved: readonly { readonly id: MemberId; readonly address: string }[];
}

export function encodeAddressUpdate({ asks, moved }: AddressUpdate): Uint8Array {
  const tuple = [asks, moved.map(({ id, address }) => [id, address])];
  return sealFrame(FRAME_KIND.addressUpdate, encodeAfter(HEADER_BYTES, tuple));
}

export function readAddressUpdateFrame(
  frame: Frame,
): { readonly ok: true; readonly message: AddressUpdate } | FrameError {
  if (frame.kind !== FRAME_KIND.addressUpdate)
    return frameError('WRONG_KIND', 'the frame is not an address update');
  return field.readMessage(frame.payload, (value) => {
    const [asks, moved] = field.tuple(value, 2, 'address update');
    return {
      asks: field.flag(asks, 'asks'),
      moved: field.list(moved, 'moved').map((one) => {
        const [id, address] = field.tuple(one, 2, 'moved');
        return { id: field.identity(id, 'id'), address: field.text(address, 'address') };
      }),
    };
  });
}
