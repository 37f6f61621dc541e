/** Connects commands to a running cluster, and explains failures. */
import {
  type Client,
  type ConnectOptions,
  connect,
  SeedraftError,
} from '../../../../client/src/index.ts';
import { CLUSTER_FILE, isAlive, readClusterFile } from '../../../../server/src/index.ts';
import { commandLine, EXIT, readText, UsageError } from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';
import { jsonText, note, out } from '../output.ts';
import { parseTime } from './time.ts';

export interface ConnectFlags {
  readonly endpoints?: string;
  readonly token?: string;
  readonly tlsCa?: string;
  readonly timeout: string;
  readonly json?: boolean;
}

export const DEFAULT_TIMEOUT = '10s';
/** The user is told after this time that no member has answered yet. */
const NOTE_AFTER_MS = 5000;

/** Adds the connection options. With `withoutTimeout`, that text replaces the default timeout. */
export function addConnectOptions(command: CliCommand, withoutTimeout?: string): CliCommand {
  return command
    .option(
      '--endpoints <host:port,...>',
      `client addresses (or SEEDRAFT_ENDPOINTS, or ${CLUSTER_FILE})`,
    )
    .option('--token <text>', 'client token (or SEEDRAFT_TOKEN)')
    .option(
      '--tls-ca <file>',
      'use TLS, and trust the certificates of this CA (or SEEDRAFT_TLS_CA)',
    )
    .option(
      '--timeout <time>',
      `give up after this time${withoutTimeout ? ` (default: ${withoutTimeout})` : ''}`,
      withoutTimeout ? undefined : DEFAULT_TIMEOUT,
    )
    .option('--json', 'print one JSON object on stdout');
}

/** Returns the addresses from `--endpoints`, else SEEDRAFT_ENDPOINTS, else the local cluster. */
export async function findEndpoints(
  flags: Pick<ConnectFlags, 'endpoints'>,
): Promise<readonly string[]> {
  const written = flags.endpoints ?? process.env.SEEDRAFT_ENDPOINTS;
  if (written !== undefined) {
    const endpoints = written.split(',').map((one) => one.trim());
    const wrong = endpoints.find((one) => !/^(\[[^\]]+\]|[^:\s]+):\d{1,5}$/.test(one));
    if (wrong === undefined) return endpoints;
    throw new UsageError(`--endpoints: ${JSON.stringify(wrong)} is not host:port.`);
  }

  const file = readClusterFile();
  if (file !== null && (await isAlive(file))) return file.members.map(({ client }) => client);
  throw new UsageError(
    `which cluster? Give --endpoints HOST:PORT,..., set SEEDRAFT_ENDPOINTS, or start one here: ${commandLine('cluster', 'up')}` +
      `${file === null ? '' : ` (${CLUSTER_FILE} belongs to a cluster that has stopped)`}.`,
  );
}

/**
 * Runs the action with a client, and prints its result as text or JSON. An unreachable cluster is
 * retried for `--timeout`, or until `connectUntil` if that is later, a time on the clock of
 * `performance.now()`.
 */
export async function withClient(
  flags: ConnectFlags,
  action: (
    client: Client,
    timeout: number,
  ) => Promise<{ readonly text: string; readonly json: unknown; readonly code?: number }>,
  connectUntil = 0,
): Promise<number> {
  const timeout = parseTime('--timeout', flags.timeout);
  const endpoints = await findEndpoints(flags);

  let client: Client | null = null;
  try {
    const options = { endpoints, name: 'seedraft command', ...credentials(flags) };
    client = await connectRetrying(options, timeout, connectUntil);
    const { text, json, code } = await action(client, timeout);
    const shown = flags.json ? jsonText(json) : text;
    if (shown !== '') out(shown);
    return code ?? EXIT.pass;
  } catch (error) {
    if (!(error instanceof SeedraftError)) throw error;
    return reportClientError(error, endpoints, flags);
  } finally {
    await client?.close({ within: 100 });
  }
}

async function connectRetrying(
  options: ConnectOptions,
  call: number,
  until: number,
): Promise<Client> {
  const end = Math.max(until, performance.now() + call);
  const attempt = (within: number) => connect({ ...options, timeouts: { call, connect: within } });
  try {
    return await attempt(Math.min(call, NOTE_AFTER_MS));
  } catch (error) {
    const left = Math.floor(end - performance.now());
    if (!(error instanceof SeedraftError) || error.code !== 'TIMEOUT' || left <= 1) throw error;
    note(`no member answers at ${options.endpoints.join(', ')}; still trying`);
    return attempt(left);
  }
}

/** Prints a client error and returns the exit code. */
export function reportClientError(
  error: SeedraftError,
  endpoints: readonly string[],
  flags: Pick<ConnectFlags, 'tlsCa' | 'json'>,
): number {
  const { code, message, outcome } = error;
  if (flags.json) out(JSON.stringify({ error: { code, message, outcome } }));

  const caveat =
    outcome === 'unknown'
      ? ' It may have taken effect, or may still do so. Read the current state before you repeat the request.'
      : '';
  const text = caveat === '' || /[.!?]$/.test(message) ? message : `${message}.`;
  const ca = caFile(flags);
  const trusted = ca === undefined ? '' : `; trusted: ${ca}`;
  note(`error: ${text}${caveat} (asked: ${endpoints.join(', ')}${trusted})`);
  return code === 'BAD_REQUEST' ? EXIT.usage : EXIT.refused;
}

/** Token and trusted CA from flags and environment. */
export function credentials(
  flags: Pick<ConnectFlags, 'token' | 'tlsCa'>,
): Pick<ConnectOptions, 'token' | 'tls'> {
  const token = flags.token ?? process.env.SEEDRAFT_TOKEN ?? '';
  const file = caFile(flags);
  if (file === undefined) return { token };
  const from = flags.tlsCa === undefined ? 'SEEDRAFT_TLS_CA' : '--tls-ca';
  return { token, tls: { ca: readText(file, { name: `${from} ${file}`, isLenient: true }) } };
}

const caFile = ({ tlsCa }: Pick<ConnectFlags, 'tlsCa'>): string | undefined =>
  tlsCa ?? (process.env.SEEDRAFT_TLS_CA || undefined);
