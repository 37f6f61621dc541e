/** A TCP load balancer like a Service of Kubernetes: it gives each connection to a ready member. */
import { connect, createServer, type Socket } from 'node:net';
import { isReady } from './inspect.ts';
import { MEMBERS, PORTS } from './ports.ts';

export function serveBalancer(): void {
  const isRoundRobin = Math.random() < 0.7;
  let turn = 0;
  const forward = async (near: Socket): Promise<void> => {
    const states = await Promise.all(MEMBERS.map(isReady));
    const ready = MEMBERS.filter((_, at) => states[at]);
    const host =
      ready[isRoundRobin ? turn++ % ready.length : Math.floor(Math.random() * ready.length)];
    if (host === undefined || near.destroyed) {
      near.destroy();
      return;
    }
    const far = connect({ host, port: PORTS.native, noDelay: true }).on('error', () => {});
    far.on('close', () => near.destroy()).pipe(near);
    near.on('close', () => far.destroy()).pipe(far);
  };
  createServer({ noDelay: true }, (near) => void forward(near.on('error', () => {}))).listen(
    PORTS.native,
  );
}
