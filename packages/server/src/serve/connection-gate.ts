/**
 * Counts connections to other protocols' ports towards the limit for client connections, which
 * protects the remaining file descriptors of the process.
 */
import type { OpenGate } from '../../../api/src/index.ts';
import { connectionLimit } from '../../../node/src/index.ts';

/** `inner` is a further gate, such as TLS, for the connections that are admitted. */
export function connectionGate(inner?: OpenGate): OpenGate {
  return (next) => {
    const gate = inner?.(next);
    return {
      accept: (socket) => {
        if (!connectionLimit().admit(socket)) return;
        if (gate === undefined) next(socket);
        else gate.accept(socket);
      },
      onFull: (port, limit) => connectionLimit().noteFullPort(port, limit),
      close: () => gate?.close(),
    };
  };
}
