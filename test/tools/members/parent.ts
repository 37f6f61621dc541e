/** The child's end of the IPC channel to a `Member` of processes.ts. */
import { existsSync, readdirSync, readlinkSync } from 'node:fs';
import path from 'node:path';
import type { MemberStatus } from 'seedraft/wire';
import type { NodeMetrics, RunningNode } from '../../../packages/node/src/index.ts';

/** A request for the metrics, or for a stale query. */
export type ParentRequest = 'stats' | { readonly query: unknown };

export interface MemberMetrics {
  readonly status: MemberStatus;
  readonly metrics: NodeMetrics;
  /** How often each event happened, by its name and distinguishing fields. */
  readonly events: Readonly<Record<string, number>>;
  /** How often each write-once key was written. */
  readonly writes: Readonly<Record<string, number>>;
  /** The number of open descriptors, or 0 if the system does not report it. */
  readonly descriptors: number;
  /** How many of them are sockets, which is the only way to see a leaked connection. */
  readonly sockets: number;
}

/**
 * Sends the metrics once, and then answers requests in their order until the node stops. Then it
 * ends the process. SIGTERM calls `stop`.
 */
export async function serveParent(
  node: RunningNode,
  stop: () => Promise<unknown>,
  counts: () => Pick<MemberMetrics, 'events' | 'writes'>,
): Promise<never> {
  async function answer(request: ParentRequest): Promise<void> {
    if (request !== 'stats') {
      process.send!(await node.request({ type: 'Query', mode: 'stale', query: request.query }));
      return;
    }
    const metrics = await node.metrics();
    const open = openDescriptors();
    const sockets = open.filter((target) => target.startsWith('socket:')).length;
    const stats = { status: node.status(), metrics, descriptors: open.length, sockets };
    process.send?.({ ...stats, ...counts() } satisfies MemberMetrics);
  }

  let answered = answer('stats');
  process.on('SIGTERM', () => void stop());
  // The parent process has ended.
  process.on('disconnect', () => process.exit(1));
  process.on('message', (request: ParentRequest) => {
    answered = answered.then(() => answer(request));
  });
  const { code, sentence } = await node.stopped;
  if (code !== 'STOPPED') console.error(`${code}: ${sentence}`);
  process.exit(code === 'STOPPED' ? 0 : 1);
}

/** Lists what the descriptors of this process refer to. */
function openDescriptors(): string[] {
  const open = '/proc/self/fd';
  if (!existsSync(open)) return [];
  return readdirSync(open).flatMap((each) => {
    try {
      return readlinkSync(path.join(open, each));
    } catch {
      // This was the descriptor of the listing itself.
      return [];
    }
  });
}
