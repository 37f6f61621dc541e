/** Opens the ports of `seedraft dev`, and reloads the code at each save until it is stopped. */
import { url as debuggerUrl } from 'node:inspector';
import path from 'node:path';
import { ReloadableApi } from '../../../api/src/dev.ts';
import { type Address, formatAddress } from '../../../node/src/index.ts';
import {
  alarmsOf,
  CLUSTER_FILE,
  freePorts,
  type Logger,
  LongRuns,
  listenForStop,
  mergeSettings,
  nodeOptions,
  Origins,
  removeClusterFile,
  type ServeSettings,
  StrayErrors,
  TOP_LEVEL,
  warnOfEnd,
  writeClusterFile,
} from '../../../server/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import { DataFolder } from './data-folder.ts';
import { recordWrites } from './file-access.ts';
import { Fuzzer } from './fuzzer.ts';
import { DevLog } from './log.ts';
import { pageRoutes } from './page-routes.ts';
import { openPage } from './page-server.ts';
import { Project } from './project.ts';
import { NOT_RUNNING, Reloader } from './reloader.ts';
import { Session } from './session.ts';

export interface DevOptions {
  readonly file: string;
  /** The first of three ports, or 0 for free ones. */
  readonly port: number;
  readonly data: string;
  readonly isFuzzing: boolean;
  /** The unparsed values of the flags that `dev` shares with `serve`. */
  readonly serveFlags: Readonly<Record<string, string>>;
  onReady(places: Readonly<Record<'api' | 'page' | 'clients' | 'data', string>>): void;
}

const CLUSTER = 'dev';
/** A reload waits this many ms for running effects. */
const EFFECT_GRACE = 1000;

/** This takes over the process's listeners and output, so the process must exit afterwards. */
export async function runDev({ file, port, ...given }: DevOptions): Promise<void> {
  const { signal } = listenForStop('SIGHUP');
  const ports = port === 0 ? await freePorts(3) : [port, port + 1, port + 2];
  const address = (at: number): Address => ({ host: '127.0.0.1', port: ports[at]! });
  const [http, client] = [formatAddress(address(0)), formatAddress(address(2))];
  const data = new DataFolder(given.data);
  const flags = {
    ...given.serveFlags,
    data: data.current,
    bootstrap: 'true',
    cluster: CLUSTER,
    'client-listen': client,
    // The member has no port for peers, but its configuration needs an address.
    'peer-advertise': '127.0.0.1:0',
    'http-listen': 'off',
  };
  const merged = mergeSettings({ flags, environment: {}, file: null });
  const served = nodeOptions(merged.settings, merged.given);

  const log = new DevLog();
  const { logger } = log;
  const project = new Project(file, path.join(path.dirname(CLUSTER_FILE), 'dev-code'), logger);
  recordWrites((written, isNew) => project.watcher.addOutput(written, isNew));
  const fuzzer = new Fuzzer(given.isFuzzing, project, logger);
  fuzzer.prepare();
  signal.addEventListener('abort', fuzzer.stop);
  process.on('exit', () => {
    fuzzer.stop();
    project.source.removeModules();
    removeClusterFile();
  });

  const origins = traceUserCode(
    { ...merged.settings, data: given.data, 'log-format': 'text' },
    logger,
  );
  const api = new ReloadableApi({
    access: (token) => served.credentials.roleOf(token),
    origins: merged.settings['api-origin'],
    warn: (message) => logger.warn(message),
  });
  // Uncaught errors are only logged. A problem in `status` would remain after the code is fixed.
  const codeTracer = {
    around: origins.around,
    leave: origins.leave,
    begin: () => {},
    problems: () => new Map(),
  };
  const options = {
    ...served,
    peerListen: null,
    codeTracer,
    isDev: true,
    effectGrace: EFFECT_GRACE,
  };
  const reloader = new Reloader({ options, data, api, logger });
  const reloadsAfterStop = merged.settings['after-hard-stop'] === 'reload';
  const parts = { project, reloader, fuzzer, origins, logger, signal, reloadsAfterStop };
  const session = new Session(file, parts);

  await listening(address(0), (at) => api.listen(at));
  const routes = pageRoutes(session, `http://${http}`, log.events);
  const page = await listening(address(1), (at) => openPage(at, routes));
  const { pid } = process;
  const member = {
    id: 1,
    name: 'n1',
    pid,
    peer: '',
    client,
    http: '',
    apis: { http },
    data: data.current,
  };
  await writeClusterFile({ version: 1, cluster: CLUSTER, pid, members: [member] });
  try {
    await session.loadSaved();
    // Requests have waited for the first load. If it has failed, they are refused from now on.
    if (reloader.running === null) api.refuse(NOT_RUNNING);
    given.onReady({ api: `http://${http}`, page, clients: client, data: given.data });
    log.captureOutput();
    void session.watchRows();
    fuzzer.prepare();
    while (await project.watcher.changed(signal)) {
      await session.loadSaved();
      fuzzer.prepare();
    }
  } finally {
    await session.stop();
  }
}

/** Logs uncaught errors instead of exiting, and reports code that hangs, as `serve` does. */
function traceUserCode(settings: ServeSettings, logger: Logger): Origins {
  const origins = new Origins();
  new StrayErrors(origins, logger);
  // A breakpoint would look like a hang, and so would the load of a large bundle.
  if (debuggerUrl() !== undefined) return origins;
  // Nothing would restart the process, and the next save may correct the code. So `dev` neither
  // kills itself nor holds work back.
  const longRuns = new LongRuns(settings.data, { ...alarmsOf(settings), killAfter: Infinity });
  warnOfEnd(longRuns.begin(), logger);
  origins.observer = {
    onSwitch: (origin) =>
      longRuns.onSwitch(
        origin && origin !== TOP_LEVEL ? { kind: origin.kind, name: origin.name } : undefined,
      ),
    onProgress: () => longRuns.onProgress(),
  };
  return origins;
}

async function listening<T>(address: Address, open: (address: Address) => Promise<T>): Promise<T> {
  try {
    return await open(address);
  } catch (error) {
    throw new UsageError(
      `${formatAddress(address)} cannot be used (${(error as NodeJS.ErrnoException).code}). dev needs three ports in a row: give the first with --port, or --port 0 for free ones.`,
    );
  }
}
