/** Starts a member, and turns each obstacle into a NodeStartError. */

import type { Protocol } from '../../../sim/src/index.ts';
import { faultOfStoringNode } from '../../basics/src/index.ts';
import { formatAddress, listeningFailed } from '../../node/src/index.ts';
import { NodeStartError } from '../../server/src/index.ts';
import { openDisk } from './disk.ts';
import { type ServeProtocolOptions, type Settings, serverSettings } from './options.ts';
import { Server } from './server.ts';

export async function startServer(
  protocol: Protocol,
  options: ServeProtocolOptions,
): Promise<Server> {
  const fault = faultOfStoringNode();
  if (fault !== null) throw new NodeStartError('UNSAFE_NODE', fault);
  let settings: Settings;
  try {
    settings = serverSettings(protocol, options);
  } catch (error) {
    throw new NodeStartError('INVALID_OPTIONS', (error as Error).message);
  }

  const { disk, records } = await openDisk(settings);
  const server = new Server(settings, disk);
  try {
    await server.start(records);
  } catch (cause) {
    await server.stop();
    const { code, sentence } = listeningFailed(settings.listen, cause as Error);
    throw new NodeStartError(code, sentence, { cause });
  }
  if (server.isStopping) {
    const { message, cause } = (await server.stopped)!;
    throw new NodeStartError('MACHINE_ERROR', message, { cause });
  }
  settings.log('info', `listening on ${formatAddress(settings.listen)}`);
  return server;
}
