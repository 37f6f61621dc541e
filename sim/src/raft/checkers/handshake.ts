/**
 * Exercises the handshake frames. The simulated network knows who sends a message, so it needs
 * none; in runs with bytes each member instead checks at boot that its own frames can be decoded.
 */

import type { MemberId } from '../../../../packages/core/src/index.ts';
import { type About, HIGHEST_LEVEL } from '../../../../packages/replica/src/index.ts';
import {
  encodeAddressUpdate,
  encodeHandshake,
  encodePeer,
  encodeProof,
  encodeRefusal,
  type Handshake,
  NONCE_BYTES,
  PEER_REFUSALS,
  PEER_VERSION,
  proofInput,
  readAddressUpdateFrame,
  readHandshakeFrame,
  readPeerFrame,
  readProofFrame,
  readRefusalFrame,
} from '../../../../packages/wire/src/index.ts';
import { roundTrip } from '../../engine/frames.ts';
import { isSame } from '../../values/equality.ts';
import { msg } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';

export function checkHandshakeFrames(id: MemberId, incarnation: string, boots: number): void {
  const address = `n${id}:2`;
  const isSecret = boots % 2 === 0;
  const handshake: Handshake = {
    version: PEER_VERSION,
    clusterId: 'simulated',
    id,
    incarnation,
    address,
    authentication: isSecret ? 'secret' : 'open',
    nonce: new Uint8Array(isSecret ? NONCE_BYTES : 0).fill(id),
  };
  const frame = encodeHandshake(handshake);
  roundTrip(handshake, frame, readHandshakeFrame);

  const dialled = proofInput('dialler', frame, frame);
  const accepted = proofInput('acceptor', frame, frame);
  if (isSame(dialled, accepted)) {
    throw violated(
      'S22.handshake',
      msg`in the handshake of a connection, one side's proof of the secret would also be valid for the other side`,
    );
  }

  const mac = dialled.slice(0, 32);
  roundTrip(mac, encodeProof(mac), readProofFrame);
  const refusal = { code: PEER_REFUSALS[boots % PEER_REFUSALS.length]!, sentence: address };
  roundTrip(refusal, encodeRefusal(refusal), readRefusalFrame);

  const addressUpdate = { asks: isSecret, moved: [{ id, address }] };
  roundTrip(addressUpdate, encodeAddressUpdate(addressUpdate), readAddressUpdateFrame);
  const facts = { version: '1.0.0', name: `n${id}`, peerAddress: address, clientAddress: '' };
  const about: About = {
    type: 'About',
    from: id,
    to: id,
    term: 0,
    level: HIGHEST_LEVEL,
    process: incarnation,
    ...facts,
  };
  roundTrip(about, encodePeer(about), readPeerFrame);
}
