/**
 * The effects of faults on machines with programs: they lose power, their processes are killed, and
 * links, clocks and disks fail.
 */

import {
  type CrashFate,
  currentVoters,
  type Database,
  type DiskFault,
  type DnsFault,
  type FaultPlan,
  faultNamed,
  Injector,
  isNamed,
  type MemberView,
  type NetworkKnobs,
  type OpenConnection,
  type ProgramFaultWorld,
  type ResetSide,
  type StruckMessage,
  type TrafficCut,
  UserMistake,
} from '../../../../sim/src/index.ts';
import type { MemberId } from '../../../core/src/index.ts';
import { OS_CONSTANTS } from '../kernel/constants.ts';
import { otherEnd } from '../kernel/tcp-segment.ts';
import type { CommitCut } from '../servers/machine.ts';
import type { Host } from './host.ts';
import type { Startup } from './startup.ts';
import { Traffic } from './traffic.ts';
import type { ProgramWorld } from './world.ts';

/** The endpoint of clients in partitions. */
const CLIENTS = 0;
/**
 * A restarted program counts as recovered once it writes to a file again. One that has never
 * written a file counts as recovered after it has been up for this many µs.
 */
const WITHOUT_FILES = 1_000_000;

export interface NemesisOptions {
  /** Their machines suffer from the network only. */
  readonly clients: readonly Host[];
  /** So do these, unless a fault names them. */
  readonly spared?: readonly Host[];
  readonly databases?: readonly Database[];
  /** The hosts of each `cluster()`. */
  readonly clusters?: readonly (readonly Host[])[];
  readonly startups?: readonly Startup[];
  /** Whether the host has a member of a cluster that can go on without its data. */
  readonly mayWipe?: (host: Host) => boolean;
  /**
   * Sets the rate of the clients' operations, in ppm of the planned one; returns a function that
   * restores it.
   */
  readonly tune: (ratePpm: number) => () => void;
}

const NETWORK_GROUPS: ReadonlySet<string | undefined> = new Set([
  'network',
  'partition',
  'clients',
]);

export class ProgramNemesis extends Injector<Host> implements Omit<ProgramFaultWorld, 'amnesia'> {
  /** The restarts that are due once all other faults are healed, in order. */
  readonly finalRestarts: { readonly host: Host; readonly restart: () => void }[] = [];
  readonly #world: ProgramWorld;
  readonly #options: NemesisOptions;
  readonly #servers: readonly Host[];
  /** The machines that the current fault may strike. */
  #members: readonly Host[];
  /** With several clusters, the one to which words such as `leader` refer in the latest fault. */
  #cluster: readonly Host[] | null = null;
  /** Ends the faults of kernels, which `healEverything` does not know. */
  readonly #undos: (() => void)[] = [];
  /** Null unless a fault needs it, since it reads all that programs send. */
  readonly #traffic: Traffic | null;

  constructor(world: ProgramWorld, options: NemesisOptions) {
    super(world, faultNamed);
    this.#world = world;
    this.#options = options;
    this.#servers = world.members.filter((host) => !options.clients.includes(host));
    this.#members = this.#servers;
    const isAimed = world.plan.faults.some(({ fault }) => fault === 'traffic-cut');
    this.#traffic = isAimed ? new Traffic(world) : null;
  }

  protected override inject(planned: FaultPlan): void {
    const { spared = [] } = this.#options;
    const isOfNetwork = NETWORK_GROUPS.has(faultNamed(planned.fault)?.group);
    this.#members = this.#servers.filter(
      (host) =>
        isOfNetwork || !spared.includes(host) || isNamed(host, String(planned.parameters.target)),
    );
    this.#cluster = this.#drawCluster(planned);
    // Beside a cluster, other programs are no followers.
    if (planned.parameters.target === 'followers' && this.leader() !== null)
      this.#members = this.#raftHosts();
    super.inject(planned);
    this.#members = this.#servers;
  }

  /** Otherwise the cluster with the highest term would lose its leader again and again. */
  #drawCluster({ id }: FaultPlan): readonly Host[] | null {
    const { clusters = [] } = this.#options;
    const exposed = clusters.filter((hosts) => hosts.every((one) => this.#members.includes(one)));
    if (clusters.length < 2 || exposed.length === 0) return null;
    return this.#world.randomness.draw('fault', id).pick('cluster', exposed);
  }

  #raftHosts(): Host[] {
    return (this.#cluster ?? this.members).filter(({ raft }) => raft !== null);
  }

  override get members(): readonly Host[] {
    return this.#members;
  }
  get current(): readonly MemberView[] {
    return this.members.filter(({ isAlive }) => isAlive);
  }
  /** Members of a Raft cluster, or else all. */
  get voters(): readonly MemberView[] {
    return this.members.some(({ raft }) => raft !== null) ? currentVoters(this) : this.members;
  }

  leader(): MemberView | null {
    const leaders = this.#raftHosts().filter(({ raft }) => raft?.role === 'leader');
    return leaders.sort((one, other) => other.raft!.currentTerm - one.raft!.currentTerm)[0] ?? null;
  }

  crash(id: MemberId, disk: CrashFate): void {
    this.#world.crash(this.#world.member(id), disk);
  }
  restart(id: MemberId): void {
    this.#world.boot(this.#world.member(id));
  }

  hang(id: MemberId): () => void {
    const host = this.#world.member(id);
    const end = host.backlog.hang();
    return this.#undoable(() => {
      end();
      host.arm();
    });
  }

  interruptWrites(id: MemberId, changes: number, crash: () => void): () => void {
    return this.#undoable(this.#world.member(id).files.disk.interrupt(changes, crash));
  }

  tearAppend(id: MemberId, crash: () => void): () => void {
    return this.#undoable(this.#world.member(id).files.disk.tear(crash));
  }

  hasStored(id: MemberId, write: 'truncation' | 'vote'): boolean {
    return this.#world.member(id).driven?.hasStored(write) === true;
  }

  watchRecovery(id: MemberId): () => boolean {
    const host = this.#world.member(id);
    const startup = this.#options.startups?.find((one) => one.host === host);
    const { disk } = host.files;
    // Writes during startup are part of recovery, so count only those after the program is up.
    let up = { boot: host.boots, at: Infinity, writes: Infinity };
    return () => {
      if (!host.isAlive || (startup?.serves === true && !startup.isReady)) return false;
      if (up.boot !== host.boots) up = { boot: host.boots, at: this.now, writes: disk.writes };
      return disk.writes > up.writes || (disk.writes === 0 && this.now >= up.at + WITHOUT_FILES);
    };
  }

  restartAfterHealing(id: MemberId, restart: () => void): void {
    this.finalRestarts.push({ host: this.#world.member(id), restart });
  }

  wallClockStep(id: MemberId, by: number): void {
    this.#world.member(id).wallOffset += by;
  }

  disturbDns(id: MemberId, fault: DnsFault): () => void {
    const { dnsFaults } = this.#world.member(id);
    dnsFaults.add(fault);
    return this.#undoable(() => dnsFaults.delete(fault));
  }

  connectionsOf(id: MemberId): readonly OpenConnection[] {
    const host = this.#world.member(id);
    return [...host.tcp.working()].flatMap(({ id: own, peer, port }) => {
      const other = this.#world.member(peer);
      if (other === host || !other.tcp.isWorking(otherEnd(own))) return [];
      const isClient = own % 2 === 0;
      const [client, server] = isClient ? [host, other] : [other, host];
      const dialed = isClient ? own : otherEnd(own);
      return [{ client, server, port, cut: (side) => this.#cut(client, server, dialed, side) }];
    });
  }

  /** `id` is the number of the connection at its client. */
  #cut(client: Host, server: Host, id: number, side: ResetSide): () => void {
    const cut = { isOver: false };
    client.tcp.cutOff(id, cut, side === 'both' || side === 'client');
    server.tcp.cutOff(otherEnd(id), cut, side === 'both' || side === 'server');
    client.arm();
    server.arm();
    return this.#undoable(() => {
      cut.isOver = true;
    });
  }

  cutTraffic(
    servers: readonly MemberView[],
    cut: TrafficCut,
    position: number,
    onCut: (struck: StruckMessage) => void,
  ): () => void {
    let undo = this.#traffic!.await({
      ...cut,
      servers,
      position,
      strike: (receiver, connection, message) => {
        const { id, peer, port } = connection;
        const sender = this.#world.member(peer);
        const isClient = id % 2 === 0;
        const [client, server] = isClient ? [receiver, sender] : [sender, receiver];
        onCut({ ...message, client, server, port });
        const sides = {
          reset: 'both',
          close: isClient ? 'server' : 'client',
          drop: 'none',
        } as const;
        undo = this.#cut(client, server, id - (id % 2), sides[cut.how]);
        if (cut.how === 'close') connection.receiveEnd();
        if (cut.how !== 'drop') undo();
      },
    });
    return this.#undoable(() => undo());
  }

  databases(): readonly Database[] {
    return this.#options.databases ?? [];
  }

  cutAtCommit(
    id: MemberId,
    moment: CommitCut['moment'],
    onCut: (client: MemberView) => void,
  ): () => void {
    const host = this.#world.member(id);
    const cut: CommitCut['cut'] = (connection) => {
      const client = this.#world.member(connection.peer);
      const dialed = otherEnd(connection.id);
      if (!host.tcp.isWorking(connection.id) || !client.tcp.isWorking(dialed)) return false;
      onCut(client);
      this.#cut(client, host, dialed, 'both');
      return true;
    };
    const waiting = { moment, cut };
    const { commitCuts } = host.server!;
    commitCuts.add(waiting);
    return this.#undoable(() => commitCuts.delete(waiting));
  }

  #undoable(undo: () => void): () => void {
    this.#undos.push(undo);
    return undo;
  }

  permits(id: MemberId): boolean {
    return this.#options.mayWipe?.(this.#world.member(id)) === true;
  }

  wipe(id: MemberId, rejoinAfter: number): void {
    const host = this.#world.member(id);
    this.crash(id, 'dropped');
    host.files.erase(host.givenEnv.SEEDRAFT_DATA!);
    host.wasWiped = true;
    this.after(rejoinAfter, () => this.restart(id));
  }

  // Other permanent damage is not injected here: it needs the simulator's fault atlas.
  readonly impaired: readonly MemberId[] = [];
  disk(id: MemberId, fault: DiskFault): boolean {
    const host = this.#world.member(id);
    // A real server's files are real. Only the time of its flushes is simulated.
    if (host.server !== null && fault.kind !== 'slow' && fault.kind !== 'stall') return false;
    if (!host.files.disk.faults.inject(fault)) return false;
    host.diskFaults = 'hindered';
    return true;
  }
  isPersisting(id: MemberId): boolean {
    return this.#world.member(id).files.disk.isWriting;
  }

  /**
   * An operator puts newer files there, if there are any, and sends a signal. After SIGTERM the
   * program is started again when the fault is over, in its newest version.
   */
  strike(id: MemberId, name: string): () => void {
    const host = this.#world.member(id);
    if (!Object.hasOwn(OS_CONSTANTS.signals, name)) {
      throw new UserMistake(
        `own: ${name} is not a signal. For programs, the fault own sends a signal, such as SIGTERM or SIGHUP`,
      );
    }
    if (!host.isAlive) return () => {};
    host.isSupervised = name !== 'SIGTERM';
    host.isUpgraded ||= name === 'SIGTERM';
    host.install();
    host.signal(name as NodeJS.Signals);
    return () => {
      host.isSupervised = true;
      this.#world.boot(host);
    };
  }

  get hasClients(): boolean {
    return this.#options.clients.length > 0;
  }

  override block(from: MemberId, to: MemberId): () => void {
    return this.#eachLink(from, to, (one, other) => super.block(one, other));
  }
  override clog(from: MemberId, to: MemberId): () => void {
    return this.#eachLink(from, to, (one, other) => super.clog(one, other));
  }
  #eachLink(
    from: MemberId,
    to: MemberId,
    act: (from: MemberId, to: MemberId) => () => void,
  ): () => void {
    const undo = this.#machines(from).flatMap((one) =>
      this.#machines(to).map((other) => act(one, other)),
    );
    return () => {
      for (const one of undo) one();
    };
  }
  #machines(id: MemberId): readonly MemberId[] {
    return id === CLIENTS ? this.#options.clients.map((host) => host.id) : [id];
  }

  /** Changes the links between these machines until all faults are healed. */
  tuneBetween(names: readonly string[], knobs: Partial<NetworkKnobs>): void {
    const ids = names.map((name) => this.#world.hostNamed(name)!.id);
    for (const from of ids) for (const to of ids) this.#world.network.tune(from, to, knobs);
  }

  tuneClients(ratePpm: number): () => void {
    return this.#options.tune(ratePpm);
  }

  /** No fault strikes or lasts from here on; connections are as the faults left them. */
  healAll(latency: number): void {
    const world = this.#world;
    const all = world.members.map(({ id }) => id);
    for (const undo of this.#undos) undo();
    this.healEverything(all, latency, (host) => {
      host.isSupervised = true;
      host.files.disk.faults.heal(latency);
      world.speedUpDisk(host, latency);
      world.boot(host);
      let hasNews = false;
      while (host.install()) hasNews = true;
      if (hasNews) host.signal('SIGHUP');
    });
  }
}
