/**
 * A member of the released version for replica tests. It runs its own code, and its messages pass
 * through version 1 of the peer protocol.
 */
import { aboutOldMember, type MemberMessage, type Replica } from '#replica';
import { decodePeer, encodePeer, MAX_PAYLOAD_BYTES, type PeerDecoded } from '#wire';
import { importReleased } from './build.ts';

export async function releasedReplica(folder: string): Promise<typeof Replica> {
  const old = await importReleased(folder, 'packages/replica/dist/index.js');
  const wire = await importReleased(folder, 'packages/wire/dist/index.js');
  return class extends old.Replica {
    /** The released version has no feature levels. */
    level = 1;
    levelHeldBackBy = [];
    peers = { introduction: (to: number) => aboutOldMember(this.id, to, '') };

    constructor(options: ConstructorParameters<typeof Replica>[0]) {
      const send = (message: MemberMessage): void =>
        options.transport.send(read(decodePeer(wire.encodePeer(message), MAX_PAYLOAD_BYTES, 1)));
      super({ ...options, transport: { ...options.transport, send } });
    }

    receive(at: number, incarnation: string, message: MemberMessage): void {
      if (message.type === 'About') return;
      super.receive(at, incarnation, read(wire.decodePeer(encodePeer(message, 1))));
    }

    peerLeft(): void {}
  } as unknown as typeof Replica;
}

function read(decoded: PeerDecoded): MemberMessage {
  if (!decoded.ok) throw new Error(decoded.reason);
  return decoded.message;
}
