/** A readiness probe, as an orchestrator makes it. It stays within the machine. */
import type { Host } from './host.ts';

const PERIOD_MS = 250;
const TIMEOUT_MS = 5_000;
const STATUS = /^HTTP\/1\.[01] (\d)/;

/** Asks until the status is 200 to 399, or until the current start of the program has ended. */
export function probeHttp(host: Host, port: number, path: string, onHealthy: () => void): void {
  const { boots, systemTimers: timers, tcp } = host;
  const request = Buffer.from(
    `GET ${path} HTTP/1.1\r\nHost: ${host.name}\r\nConnection: close\r\n\r\n`,
  );

  const ask = (): void => {
    if (!host.isAlive || host.boots !== boots) return;
    if (!tcp.listens(port)) {
      timers.set(ask, PERIOD_MS);
      return;
    }

    const connection = tcp.dial(host.id, port);
    let response = '';
    let isOver = false;
    const end = (): void => {
      if (isOver) return;
      isOver = true;
      timeout.close();
      connection.close();
      if (['2', '3'].includes(STATUS.exec(response)?.[1] ?? '')) onHealthy();
      else timers.set(ask, PERIOD_MS);
    };
    const timeout = timers.set(end, TIMEOUT_MS);
    connection.owner = {
      onOpen: () => connection.write(request, () => {}),
      onBytes(bytes) {
        response += Buffer.from(bytes.subarray(0, 16)).toString('latin1');
        return true;
      },
      onEnd: end,
      onClosed: end,
      onProgramEnded() {},
    };
    connection.open();
  };

  timers.set(ask, 0);
  host.arm();
}
