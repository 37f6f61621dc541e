/** `seedraft protocol`: runs a member of the user's own protocol, or calls one. */
import { Option } from 'commander';
import type { Protocol } from '../../../../../sim/src/index.ts';
import { SeedraftError } from '../../../../client/src/index.ts';
import { toJson } from '../../../../machine/src/index.ts';
import {
  type ConnectProtocolOptions,
  connectProtocol,
  serveProtocol,
} from '../../../../protocol/src/index.ts';
import {
  createLogger,
  listenForStop,
  NodeStartError,
  peerSecurity,
  type ServeSettings,
} from '../../../../server/src/index.ts';
import {
  bundleToImport,
  EXIT,
  importDefault,
  shellWord,
  UsageError,
} from '../../../../support/src/index.ts';
import { findDefaultConfig } from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';
import { out, outObject } from '../output.ts';
import { DEFAULT_TIMEOUT, reportClientError } from '../shared/connect.ts';
import { parseInput } from '../shared/json-input.ts';
import { parseTime } from '../shared/time.ts';

interface ClusterFlags {
  readonly members: string;
  readonly secretFile?: string;
  readonly peerCert?: string;
  readonly peerKey?: string;
  readonly peerCa?: string;
}

interface ServeFlags extends ClusterFlags {
  readonly config?: string;
  readonly data: string;
  readonly bootstrap?: boolean;
  readonly listen?: string;
  readonly insecure?: boolean;
  readonly logLevel: ServeSettings['log-level'];
  readonly logFormat: ServeSettings['log-format'];
}

interface CallFlags extends ClusterFlags {
  readonly to?: string;
  readonly retry?: boolean;
  readonly readOnly?: boolean;
  readonly timeout: string;
}

const MEMBERS = 'n1=127.0.0.1:7501,n2=127.0.0.1:7502,n3=127.0.0.1:7503';

export function addProtocol(program: CliCommand): void {
  const protocol = program.command('protocol');
  protocol
    .command('serve')
    .summary('run one member of your protocol')
    .description(
      'Runs a member of the protocol in the config, on TCP and LevelDB, until SIGTERM or Ctrl-C.',
    )
    .argument('<name>', 'which of the members this is')
    .option('--config <file>', "the config with the protocol (default: the project's)")
    .requiredOption('--data <directory>', 'the data directory')
    .option('--bootstrap', 'allow an empty directory; give it at the first start only')
    .use(addClusterOptions)
    .option('--listen <host:port>', 'where to listen, if not at its address in --members')
    .option('--insecure', 'listen beyond loopback without secret or TLS')
    .addOption(
      new Option('--log-level <level>', 'lowest level that is logged')
        .choices(['debug', 'info', 'warn', 'error', 'silent'])
        .default('info'),
    )
    .addOption(
      new Option('--log-format <format>', 'json: one object per line')
        .choices(['text', 'json'])
        .default('text'),
    )
    .examples([
      'protocol serve n1 --data /srv/d1 --bootstrap',
      'the first start, with SEEDRAFT_MEMBERS set',
    ])
    .runs(serve);
  protocol
    .command('call')
    .summary('send an operation to the members of your protocol')
    .description(
      'Sends an operation, follows refusals to other members, and prints the output as JSON.',
    )
    .argument('<f>', 'the name of the operation')
    .argument('[json]', 'the input, or - to read it from stdin')
    .use(addClusterOptions)
    .option('--to <name>', 'the member to ask first')
    .option('--retry', 'retry the operation after a timeout; members must detect duplicates')
    .option('--read-only', 'the operation changes nothing, so it is retried after a timeout')
    .option('--timeout <time>', 'give up after this time', DEFAULT_TIMEOUT)
    .examples([
      `protocol call get ${shellWord('{"key": "a"}')} --read-only`,
      'with SEEDRAFT_MEMBERS set',
    ])
    .runs(call);
}

function addClusterOptions(command: CliCommand): void {
  const members = new Option('--members <name=host:port,...>', 'the addresses of all members');
  const secret = new Option('--secret-file <file>', 'a secret that members and clients share');
  command
    .addOption(members.env('SEEDRAFT_MEMBERS').makeOptionMandatory())
    .addOption(secret.env('SEEDRAFT_SECRET_FILE'))
    .option('--peer-cert <file>', 'mutual TLS for members and clients: certificate (PEM)')
    .option('--peer-key <file>', 'private key for --peer-cert')
    .option('--peer-ca <file>', 'CA of all certificates (PEM)');
}

function clusterOf(flags: ClusterFlags): Omit<ConnectProtocolOptions, 'timeout'> {
  const pairs = flags.members.split(',').map((one) => one.trim().split('='));
  const members = Object.fromEntries(pairs) as Record<string, string>;
  if (pairs.some(({ length }) => length !== 2) || Object.keys(members).length < pairs.length)
    throw new UsageError(`--members: name each member once, as in ${MEMBERS}.`);
  const security = peerSecurity({
    'secret-file': flags.secretFile ?? '',
    'peer-cert': flags.peerCert ?? '',
    'peer-key': flags.peerKey ?? '',
    'peer-ca': flags.peerCa ?? '',
  });
  if (security.kind === 'open') return { members };
  return security.kind === 'tls'
    ? { members, tls: security }
    : { members, secret: security.secret };
}

async function loadProtocol(given: string | undefined): Promise<Protocol> {
  const file = given ?? findDefaultConfig(true);
  if (file === undefined)
    throw new UsageError('this project has no seedraft.config.ts: give --config FILE.');
  const config = (await importDefault(await bundleToImport(file))) as {
    protocol?: Protocol;
  } | null;
  if (config?.protocol !== undefined) return config.protocol;
  throw new UsageError(`${file} has no protocol. Write: export default defineConfig({ protocol })`);
}

async function serve(name: string, flags: ServeFlags): Promise<number> {
  const { data, listen, bootstrap = false, insecure = false } = flags;
  const options = {
    ...clusterOf(flags),
    name,
    data,
    bootstrap,
    insecure,
    ...(listen !== undefined && { listen }),
  };
  const protocol = await loadProtocol(flags.config);
  const logger = createLogger(name, { 'log-level': flags.logLevel, 'log-format': flags.logFormat });
  const { requested } = listenForStop();
  try {
    const node = await serveProtocol(protocol, {
      ...options,
      log: (level, line) => logger[level](line),
    });
    out(`${name} of ${protocol.name} is running. Ctrl-C stops it.`);
    await Promise.race([node.stopped, requested]);
    await node.stop();
    return (await node.stopped) === null ? EXIT.pass : EXIT.internal;
  } catch (error) {
    if (!(error instanceof NodeStartError)) throw error;
    throw new UsageError(`${error.code}: ${error.message}`);
  } finally {
    // The IPC channel to a parent would keep the process alive.
    if (process.connected) process.disconnect?.();
  }
}

async function call(f: string, json: string | undefined, flags: CallFlags): Promise<number> {
  const { to, retry = false, readOnly = false } = flags;
  const input = json === undefined ? null : parseInput(json);
  const options = { ...clusterOf(flags), timeout: parseTime('--timeout', flags.timeout) };
  try {
    const client = await connectProtocol(options);
    const operation = { f, input, retry, readOnly, ...(to !== undefined && { to }) };
    outObject(toJson(await client.call(operation).finally(() => client.close())));
    return EXIT.pass;
  } catch (error) {
    if (error instanceof TypeError) throw new UsageError(error.message);
    if (!(error instanceof SeedraftError)) throw error;
    return reportClientError(error, Object.values(options.members), {});
  }
}
