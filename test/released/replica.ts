/**
 * A member of the previous release for replica tests. It runs its own code, and each message is
 * encoded by the version that sends it and decoded by the other.
 */
import type { MemberMessage, Replica } from '../../packages/replica/src/index.ts';
import { decodePeer, encodePeer, type PeerDecoded } from '../../packages/wire/src/index.ts';
import { importReleased } from './build.ts';

export async function releasedReplica(folder: string): Promise<typeof Replica> {
  const old = await importReleased(folder, 'packages/replica/dist/index.js');
  const wire = await importReleased(folder, 'packages/wire/dist/index.js');
  return class extends old.Replica {
    constructor(options: ConstructorParameters<typeof Replica>[0]) {
      const send = (message: MemberMessage): void =>
        options.transport.send(read(decodePeer(wire.encodePeer(message))));
      super({ ...options, transport: { ...options.transport, send } });
    }

    receive(at: number, incarnation: string, message: MemberMessage): void {
      // A test's member has no process, without which an About cannot be decoded.
      const isAbout = message.type === 'About';
      super.receive(
        at,
        incarnation,
        isAbout ? message : read(wire.decodePeer(encodePeer(message))),
      );
    }
  } as unknown as typeof Replica;
}

function read(decoded: PeerDecoded): MemberMessage {
  if (!decoded.ok) throw new Error(decoded.reason);
  return decoded.message;
}
