/**
 * The wording of the refusal VERSION, which is final: a member speaks one version of the peer
 * protocol. Both members dial, so a member both sends and receives this refusal.
 */
import type { MemberId } from '../../../core/src/index.ts';
import {
  type Handshake,
  OLDEST_RELEASE,
  PEER_VERSION,
  type PeerRefusal,
  UPGRADE_REMEDY,
} from '../../../wire/src/index.ts';

/** Refuses a peer whose handshake names another version. The peer logs this sentence too. */
export function refusalOfVersion(ownId: MemberId, { id, version }: Handshake): PeerRefusal {
  const cause = `member ${ownId} speaks version ${PEER_VERSION} of the peer protocol, and member ${id} speaks version ${version}`;
  const sentence =
    version < PEER_VERSION
      ? `${cause}, so member ${id} runs a seedraft before ${OLDEST_RELEASE}. ${UPGRADE_REMEDY}`
      : `${cause}: upgrade seedraft on member ${ownId}`;
  return { code: 'VERSION', sentence };
}

/** Adds the remedy to a peer's refusal VERSION, since an old peer cannot know the remedy. */
export function withUpgradeRemedy(refusal: PeerRefusal): PeerRefusal {
  if (refusal.code !== 'VERSION') return refusal;
  const sentence = `${refusal.sentence}. Does that member run a seedraft before ${OLDEST_RELEASE}? ${UPGRADE_REMEDY}`;
  return { code: 'VERSION', sentence };
}
