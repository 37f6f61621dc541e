/**
 * Runs a member for one of the four imitated command lines, each of which only translates its own
 * arguments into a `Launch`. Like the original systems, members run without authentication, but
 * they warn about it. SEEDRAFT_CLUSTER_SECRET enables authentication, SEEDRAFT_BACKUP schedules
 * backups, and SEEDRAFT_API_ORIGIN lists the web pages that have access.
 */
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  MemberGateway,
  type Membership,
  openApi,
  openNativePort,
  type ProtocolName,
} from '../../../api/src/index.ts';
import {
  type Address,
  Credentials,
  formatAddress,
  type NodeOptions,
  type RunningNode,
  type Start,
  type StartCode,
  validateSecret,
} from '../../../node/src/index.ts';
import { EXIT, UsageError } from '../../../support/src/index.ts';
import { leaderAsker } from '../serve/ask-leader.ts';
import type { BackupSchedule } from '../serve/backup-schedule.ts';
import { eventWriter } from '../serve/event-log.ts';
import { hostNamesOf } from '../serve/host-names.ts';
import { createLogger } from '../serve/log.ts';
import { schedulesOfEnvironment } from '../serve/open-schedule.ts';
import { type ServeSettings, settingsOfEnvironment } from '../serve/settings.ts';
import { listenForStop } from '../serve/stop-request.ts';
import { testingControls } from '../serve/testing.ts';
import { startMember } from '../start-member.ts';
import { LateMember } from './late-member.ts';

export interface Launch {
  readonly protocol: ProtocolName;
  /** The member's id, until the cluster assigns another one. */
  readonly id: number;
  readonly name: string;
  /** Address for members and native clients. */
  readonly listen: Address;
  /** Address for clients of the protocol; usually the same. */
  readonly apiListen: Address;
  /** Addresses that are announced to others, if they differ from those listened on. */
  readonly advertised?: { readonly peer: string; readonly client: string };
  readonly directory: string;
  /** How to start, or null to wait until the member is told which cluster to join. */
  readonly start: Start | null;
  /** The message to log while it waits. */
  readonly waitingMessage?: string;
  /**
   * The members through which it rejoins after losing its disk. If empty, it does not rejoin by
   * itself.
   */
  readonly others: readonly string[];
  readonly raft?: NodeOptions['raft'];
  readonly logLevel: ServeSettings['log-level'];
  readonly answers?: 'head' | 'doc';
  readonly membership?: (launched: Launched) => Membership;
  /** Called once the member runs. */
  readonly onStarted?: (launched: Launched) => Promise<void>;
}

/** A running launch, as the hooks of a `Launch` see it. */
export interface Launched {
  readonly member: LateMember;
  readonly gateway: MemberGateway;
  readonly secret: string | null;
  /** Starts the member. Resolves with null once it runs. */
  begin(start: Start): Promise<StartFailure | null>;
}

export interface StartFailure {
  readonly code: StartCode;
  /** The message begins with the error code. */
  readonly message: string;
}

/** Short timeouts, because a user who follows a quick start is waiting for the first leader. */
const TIMEOUTS = { electionTimeoutMin: 500, electionTimeoutMax: 1000, heartbeatInterval: 100 };

const SECRET_VARIABLE = 'SEEDRAFT_CLUSTER_SECRET';
const REJOIN_POLL_MS = 200;

export async function launch(plan: Launch): Promise<number> {
  const { protocol, name, listen, apiListen, directory, others, answers, membership } = plan;
  const secret = process.env[SECRET_VARIABLE] ?? null;
  const weakness = secret === null ? null : validateSecret(secret);
  if (weakness !== null) throw new UsageError(`${SECRET_VARIABLE}: ${weakness}`);

  const logger = createLogger(name, { 'log-level': plan.logLevel, 'log-format': 'text' });
  const address = formatAddress(listen);
  if (secret === null) {
    logger.warn(
      `NO AUTHENTICATION: anyone who can reach ${address} can vote, read, write and stop this member. Set ${SECRET_VARIABLE} on every member to prevent that.`,
    );
  }

  const origins = settingsOfEnvironment(['api-origin']).settings['api-origin'];
  const openSchedule = await schedulesOfEnvironment(logger);
  const { signal, requested } = listenForStop();
  const advertised = plan.advertised ?? { peer: address, client: address };
  const joining = {
    how: 'join',
    endpoints: others,
    name,
    ...(secret && { token: secret }),
  } as const;

  const credentials = new Credentials({
    ...(secret !== null && {
      peers: { kind: 'secret', secret },
      clients: { tokens: [{ token: secret, role: 'admin' }] },
    }),
  });

  const member = new LateMember(plan.id, name);
  const askLeader = leaderAsker(
    () => member.status(),
    () => ({ token: secret ?? '' }),
  );
  const gateway = new MemberGateway(member, { askLeader });

  const ports: (() => Promise<void>)[] = [];
  let schedule = null as BackupSchedule | null;
  let isClosing = false;
  /** Resolves `ended` with the code with which the last member stopped. */
  const { promise: ended, resolve: end } = Promise.withResolvers<string>();

  const open = async (): Promise<void> => {
    const isShared = address === formatAddress(apiListen);
    if (!isShared) {
      const port = await openNativePort(listen, member.accept);
      ports.push(() => port.stop());
    }
    const hostNames = hostNamesOf({
      name,
      peerListen: listen,
      clientListen: apiListen,
      advertise: advertised,
      start: plan.start,
    });
    const api = await openApi({
      protocol,
      listen: apiListen,
      gateway,
      native: member.accept,
      origins,
      isOwnHost: (host) => hostNames.includes(host),
      isClientAddress: isShared || plan.advertised !== undefined,
      access: (token) => (secret === null || token === secret ? 'admin' : 'none'),
      ...(answers && { answers }),
      ...(membership && { membership: membership(launched) }),
      ...(secret === null && { testing: testingControls(() => member.node) }),
    });
    ports.push(() => api.stop());
    logger.info(`speaks ${api.protocol} at ${api.address}`);
  };

  const begin: Launched['begin'] = async (start) => {
    const next = await openSchedule();
    // Backups prevent the bootstrap, in which a member would learn that it has lost its data.
    const mayJoin = next !== null && start.how === 'bootstrap' && others.length > 0;
    const started = await startMember({
      directory,
      // The ports are open already, since they also answer while there is no member.
      peerListen: null,
      clientListen: null,
      advertise: advertised,
      start: mayJoin ? { ...start, unlessBegun: joining } : start,
      signal,
      raft: { ...TIMEOUTS, ...plan.raft },
      credentials,
      insecure: secret === null,
      backups: next,
      log: eventWriter(logger),
    });

    if (!started.ok) {
      await next?.stop();
      return { code: started.code, message: `${started.code}: ${started.sentence}` };
    }

    // Stops the schedule of the previous member.
    await schedule?.stop();
    schedule = next;
    attach(started.node);
    return null;
  };
  const launched: Launched = { member, gateway, secret, begin };

  const attach = (node: RunningNode): void => {
    member.attach(node);
    plan.onStarted?.(launched).catch((error: unknown) => logger.error(String(error)));
    node.stopped
      .then(async ({ code }) => {
        const isWiped = code === 'MEMBER_WIPED' && others.length > 0;
        if (isWiped && !isClosing) await rejoin();
        else end(code);
      })
      .catch((error: unknown) => {
        logger.error(String(error));
        end('INTERNAL_ERROR');
      });
  };

  /**
   * Starts the member in the directory, even if its id has changed since the first start, or else a
   * new one. Returns an error message, or null if it runs.
   */
  const resumeOrBegin = async (start: Start): Promise<string | null> => {
    const failure = await begin({ how: 'existing' });
    if (failure?.code === 'DIRECTORY_EMPTY') return (await begin(start))?.message ?? null;
    if (failure?.code === 'JOIN_UNFINISHED' && others.length > 0) {
      return (await begin(joining))?.message ?? null;
    }
    if (failure !== null) return failure.message;

    if (start.how !== 'bootstrap' || member.status().clusterId === start.clusterId) return null;
    return `The data in ${directory} belongs to another set of members: give every member the same list that the cluster began with.`;
  };

  /**
   * Rejoins after the data directory was lost, and with it the member's votes and log. It must
   * never act as that member again, so it joins with a new id, and removes the old one once it is a
   * voter.
   */
  const rejoin = async (): Promise<void> => {
    logger.warn('the data of this member was lost: it joins again as a new member');
    rmSync(directory, { recursive: true, force: true });
    const failure = await begin(joining);
    if (failure !== null) {
      if (!signal.aborted) logger.error(failure.message);
      end('JOIN_FAILED');
      return;
    }

    while (!isClosing) {
      const { id, configuration } = member.status();
      const { members } = configuration;
      const isVoter = members.some((one) => one.id === id && one.role === 'voter');
      const old = members.find((one) => one.id !== id && one.peerAddress === advertised.peer);
      if (isVoter && old === undefined) return;
      if (isVoter && old !== undefined) {
        const changes = [{ type: 'remove', id: old.id }] as const;
        await gateway.ask({ type: 'ChangeMembership', mode: 'single', changes });
      }
      await sleep(REJOIN_POLL_MS);
    }
  };

  try {
    await open().catch((error: unknown) => {
      throw new UsageError(`${(error as Error).message}. Is it running already?`);
    });
    if (plan.start !== null) {
      const why = await resumeOrBegin(plan.start);
      if (signal.aborted) return EXIT.interrupted;
      if (why !== null) throw new UsageError(why);
    } else
      logger.info(
        plan.waitingMessage ?? `member ${plan.id} waits to be told which cluster to join`,
      );
    const why = await Promise.race([ended, requested]);
    return why === 'interrupted' || why === 'STOPPED' ? EXIT.pass : EXIT.internal;
  } finally {
    isClosing = true;
    await schedule?.stop();
    // Client ports first, so that open requests are answered. Members stay connected until this
    // member has transferred its leadership.
    await Promise.all(ports.map((close) => close()));
    await member.node?.stop();
  }
}
