/**
 * The HTTP port of a member for monitoring: /metrics (Prometheus), /healthz, /readyz, /status, and
 * a status page with its data (/cluster). It changes nothing. It is open from the start of the
 * process, since opening a large directory or joining a cluster may take long, which must not look
 * like a failure. A separate thread listens (http-thread.ts), and this code answers for the member.
 */

import { Worker } from 'node:worker_threads';
import { messageOf } from '../../../codec/src/index.ts';
import {
  formatAddress,
  type NameRetry,
  type RunningNode,
  retryUnresolved,
} from '../../../node/src/index.ts';
import type { BackupMetrics } from '../../../replica/src/index.ts';
import { withLocalCommands } from '../../../support/src/index.ts';
import type { ClusterReport } from '../../../viewer/src/index.ts';
import { withoutKeysAndOwners } from '../problems-of.ts';
import type { Answer, FromThread, MonitoringPort, ToThread } from './http-thread.ts';
import type { MonitoredMember } from './monitored-member.ts';
import { whyNotReady } from './readiness.ts';

export interface HttpListener {
  readonly address: string;
  /** Reports that the member runs. From now on, a missing answer means that it hangs. */
  started(): void;
  close(): Promise<void>;
}

/** Opens the port. Rejects if it is in use. */
export async function openHttpListener(
  address: MonitoringPort,
  member: MonitoredMember,
  retry: NameRetry = { warn: () => {} },
): Promise<HttpListener> {
  try {
    return await retryUnresolved(address.host, () => startThread(address, member), retry);
  } catch (thrown) {
    const error = thrown as NodeJS.ErrnoException;
    throw Object.assign(error, {
      code: error.code === 'EADDRINUSE' ? 'PORT_TAKEN' : 'LISTEN_FAILED',
    });
  }
}

async function startThread(
  address: MonitoringPort,
  member: MonitoredMember,
): Promise<HttpListener> {
  const thread = new Worker(new URL('./http-thread.js', import.meta.url), {
    workerData: address,
    // Some flags of a user's program, such as --input-type, would keep the thread from starting.
    execArgv: [],
  });
  const post = (message: ToThread): void => thread.postMessage(message);
  member.onStuck = (isStuck) => post({ isStuck });
  const { promise: closed, resolve: onClosed } = Promise.withResolvers<void>();
  // A thread that has crashed answers no request to close.
  thread.once('exit', () => onClosed());
  const port = await new Promise<number>((resolve, reject) => {
    thread.on('error', reject);
    thread.on('message', (message: FromThread) => {
      if ('port' in message) resolve(message.port);
      else if ('failure' in message)
        reject(Object.assign(new Error(message.failure), { code: message.code }));
      else if ('closed' in message) onClosed();
      else
        void answerOrFailure(message.ask, member).then((a) => post({ id: message.id, answer: a }));
    });
  }).catch(async (error: unknown) => {
    await thread.terminate();
    throw error;
  });

  const bound = formatAddress({ host: address.host, port });
  thread.on('error', ({ message }: Error) =>
    member.warn(
      `the monitoring port ${bound} is closed, because its thread has crashed: ${message}. Restart this member to open it again.`,
    ),
  );
  return {
    address: bound,
    started: () => post({ started: true }),
    close: async () => {
      post({ close: true });
      await closed;
      await thread.terminate();
    },
  };
}

async function answerOrFailure(path: string, member: MonitoredMember): Promise<Answer> {
  try {
    return await answer(path, member);
  } catch (error) {
    return text(500, messageOf(error));
  }
}

function text(status: number, line: string): Answer {
  return { status, type: 'text/plain', body: `${withLocalCommands(line)}\n` };
}

function json(status: number, value: unknown): Answer {
  return {
    status,
    type: 'application/json',
    body: `${JSON.stringify(value, null, 2)}\n`,
  };
}

async function answer(path: string, member: MonitoredMember): Promise<Answer> {
  const { node, backups, starting } = member;
  switch (path) {
    case '/metrics': {
      const metrics = node === null ? null : await node.metrics();
      // Loaded here because members without monitoring do not need its library.
      const { metricsText } = await import('./metrics.ts');
      const body = await metricsText(metrics, backups, node?.status({ digest: false }));
      return { status: 200, type: 'text/plain; version=0.0.4', body };
    }
    case '/readyz': {
      const status = node?.status({ digest: false });
      const why = status === undefined ? starting : whyNotReady(status);
      const problems = status?.problems.map((problem) => problem.sentence) ?? [];
      const lines = new Set([why ?? 'ready', ...problems]);
      return text(why === null ? 200 : 503, [...lines].join('\n'));
    }
    case '/status': {
      const status = node === null ? { starting } : statusOf(node, backups);
      return json(node === null ? 503 : 200, status);
    }
    case '/cluster':
      return json(200, await member.report());
    case '/':
      return text(200, pageText(await member.report()));
    default:
      return text(404, `Not found. ${PATHS}`);
  }
}

const PATHS = 'Paths: /metrics /healthz /readyz /status';

/** The status page for clients that do not ask for HTML, such as curl. */
function pageText({ title, members, advice }: ClusterReport): string {
  const rows = members.map(({ name, role, clientAddress }) => `${name}  ${role}  ${clientAddress}`);
  return [title, ...rows, ...advice, PATHS].join('\n');
}

function statusOf(node: RunningNode, backups: BackupMetrics | null) {
  const status = withoutKeysAndOwners(node.status());
  if (backups === null) return status;
  const { lastSuccess, ...rest } = backups;
  const last = lastSuccess === 0 ? null : new Date(lastSuccess).toISOString();
  return { ...status, backup: { lastSuccess: last, ...rest } };
}
