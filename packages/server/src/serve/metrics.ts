/**
 * A member's metrics in the text format of Prometheus. Names contain their unit, in base units, and
 * counters end in `_total`.
 */

import { Counter, Gauge, Registry } from '@prometheus-io/client';
import type { HistogramSnapshot, NodeMetrics } from '../../../node/src/index.ts';
import type {
  BackupMetrics,
  BuiltInStatus,
  MachineInfo,
  TableStatus,
} from '../../../replica/src/index.ts';
import { SWITCHES } from '../../../replica/src/index.ts';
import type { HandlerStatus, MemberStatus } from '../../../wire/src/index.ts';

/** `metrics` is null while the member starts, and `backups` is null if none are scheduled. */
export async function metricsText(
  metrics: NodeMetrics | null,
  backups: BackupMetrics | null,
  status?: MemberStatus,
): Promise<string> {
  const page = new Page();
  const help = '1 once the member runs; 0 while it opens its directory or joins a cluster.';
  page.add({ is_started: [help, metrics !== null] });
  if (metrics === null) return await page.text(null);

  if (status !== undefined) membership(page, status, metrics.raft.voters);
  if (status?.rows !== undefined) tables(page, status.machine!, status.rows);
  page.labelled(
    'problem',
    'A problem that an operator should know about; 1 while it lasts.',
    metrics.problems.map(({ code, subject }) => [{ code, subject }, 1]),
  );
  page.labelled(
    'paused',
    '1 while commands, timers or effects are paused.',
    SWITCHES.map((name) => [{ switch: name }, Number(status?.paused.includes(name) === true)]),
  );
  raft(page, metrics.raft);
  store(page, metrics.store);
  resources(page, metrics.resources, metrics.transport.clients);
  transport(page, metrics.transport);
  processMetrics(page, metrics.process);
  if (backups !== null) backupMetrics(page, backups);
  if (status?.archive) archiveMetrics(page, status.archive);
  if (status?.role === 'leader') restorableMetrics(page, status, backups?.failure ?? '');
  return page.text(metrics);
}

/**
 * Distinguishes the clusters in one Prometheus, for alerts and dashboards. The label is not called
 * `cluster`, since many installations add that to every target.
 */
function membership(page: Page, status: MemberStatus, voters: number): void {
  const { clusterId, id, name, version, configuration } = status;
  const vote = configuration.members.find((member) => member.id === id)?.role ?? 'none';
  const labels = { raft_cluster: clusterId, member: `${id}`, name, vote, version };
  const help =
    'Name, id and version of this member as labels, for joins with its other metrics; always 1.';
  page.labelled('member_info', help, [[labels, 1]]);
  const size = 'Voters of the cluster, as known to this member.';
  page.labelled('cluster_voters', size, [[{ raft_cluster: clusterId }, voters]]);
}

type Labels = Readonly<Record<string, string>>;

/** The metrics of one scrape. */
class Page {
  readonly #registry = new Registry();

  /**
   * Adds metrics by name, each with its help and value. Names that end in `_total` are counters.
   */
  add(all: Readonly<Record<string, readonly [help: string, value: number | boolean]>>): void {
    for (const [name, [help, value]] of Object.entries(all)) {
      const options = { name: `seedraft_${name}`, help, registers: [this.#registry] };
      if (name.endsWith('_total')) new Counter(options).inc(Number(value));
      else new Gauge(options).set(Number(value));
    }
  }

  /** Adds a gauge or a counter with one value for each set of labels. */
  labelled(name: string, help: string, values: readonly (readonly [Labels, number])[]): void {
    // Without names of labels, the library would print one value of 0.
    if (values.length === 0) return;
    const labelNames = Object.keys(values[0]![0]);
    const options = { name: `seedraft_${name}`, help, labelNames, registers: [this.#registry] };
    const metric = name.endsWith('_total') ? new Counter(options) : new Gauge(options);
    for (const [labels, value] of values) metric.inc(labels, value);
  }

  /**
   * Histograms are written here, since the library cannot take counts that were collected
   * elsewhere.
   */
  async text(metrics: NodeMetrics | null): Promise<string> {
    if (metrics === null) return await this.#registry.metrics();
    const { persist } = metrics.store;
    const { turn } = metrics.process;
    const rest = [
      histogram('store_persist', 'Time until a write is durable.', persist),
      histogram('turn', 'Duration of one turn of the event loop of the member.', turn),
    ];
    return [await this.#registry.metrics(), ...rest].join('\n');
  }
}

function histogram(name: string, help: string, snapshot: HistogramSnapshot): string {
  const full = `seedraft_${name}_duration_seconds`;
  const lines = [`# HELP ${full} ${help}`, `# TYPE ${full} histogram`];
  let below = 0;
  for (const [at, bound] of snapshot.boundsMilliseconds.entries()) {
    below += snapshot.counts[at] ?? 0;
    lines.push(`${full}_bucket{le="${bound / 1000}"} ${below}`);
  }
  lines.push(`${full}_bucket{le="+Inf"} ${snapshot.count}`);
  lines.push(`${full}_sum ${snapshot.sumMilliseconds / 1000}`, `${full}_count ${snapshot.count}`);
  return `${lines.join('\n')}\n`;
}

function raft(page: Page, raft: NodeMetrics['raft']): void {
  page.add({
    raft_member_id: ['The id of this member.', raft.id],
    raft_term: ['The current Raft term of this member.', raft.term],
    raft_is_leader: ['1 if this member is the leader.', raft.isLeader],
    raft_leader_id: ['Id of the leader that this member follows; 0: none.', raft.leader],
    raft_commit_index: ['Index of the last entry known to be committed.', raft.commitIndex],
    raft_applied_index: ['Index of the last entry applied to the state.', raft.appliedIndex],
    raft_last_index: ['Index of the last entry in the log.', raft.lastIndex],
    raft_first_index: ['Index of the first entry still in the log.', raft.firstIndex],
    raft_snapshot_index: ['Index of the last entry in the snapshot.', raft.snapshotIndex],
    raft_snapshot_bytes: ['Size of the snapshot.', raft.snapshotBytes],
    raft_log_bytes: ['Size of the log entries in memory.', raft.logBytes],
    raft_uncommitted_bytes: [
      'Size of the entries that are not committed yet.',
      raft.uncommittedBytes,
    ],
    raft_voters: ['Number of voters.', raft.voters],
    raft_learners: ['Number of learners, which have no vote.', raft.learners],
    raft_follower_lag_entries: [
      'Entries by which the slowest follower is behind.',
      raft.followerLagEntries,
    ],
    raft_steps_total: ['Steps of the Raft core: messages, timers and requests.', raft.stepsTotal],
    raft_commits_total: ['Entries committed since the start.', raft.commitsTotal],
    raft_elections_total: ['Elections that this member started.', raft.electionsTotal],
    raft_refused_peer_messages_total: [
      'Messages refused because they came from a former data directory of a member.',
      raft.refusedPeerMessagesTotal,
    ],
    requests_total: ['Requests of clients.', raft.requestsTotal],
    requests_open: ['Requests of clients that are not answered yet.', raft.openRequests],
    writes_refused_total: [
      "Write attempts at this member that were refused because the leader's queue was full.",
      raft.writesRefusedTotal,
    ],
    overload_handovers_total: [
      'Times that this member handed over leadership because its links could not carry the writes.',
      raft.overloadHandoversTotal,
    ],
    watches_ended_behind_total: [
      'Watches and live queries ended because this member lagged in applying committed entries.',
      raft.watchesEndedBehindTotal,
    ],
    watches_refused_behind_total: [
      'Watches and live queries refused because this member lagged in applying committed entries.',
      raft.watchesRefusedBehindTotal,
    ],
    state_bytes: ['Size of the replicated state.', raft.stateBytes],
    cluster_time_seconds: [
      'Cluster time, by which keys and sessions expire.',
      raft.clusterTimeMilliseconds / 1000,
    ],
  });
}

function tables(page: Page, machine: MachineInfo, rows: NonNullable<MemberStatus['rows']>): void {
  const { version, dryRun, effects } = rows;
  page.add({
    machine_version: ['The version of the definition that this member runs.', machine.version],
    rows_version: ['The version of the definition that the rows have.', version],
    dry_run_rows: ['Rows that the dry run of a migration has tried.', dryRun?.rows ?? 0],
    effects_waiting: ['Effects that were emitted, and have no result yet.', effects?.waiting ?? 0],
    effects_failing: ['Pending effects that keep failing.', effects?.failing ?? 0],
    live_queries: ['Subscribers of live queries at this member.', rows.liveQueries],
    hard_stops_total: [
      'Times that running code was terminated at twice the time limit.',
      rows.hardStops,
    ],
  });
  page.labelled(
    'dry_run',
    '1 for the status of the dry run, while this member runs a later version than the rows have.',
    ['running', 'passed', 'failed'].map((status) => [
      { status },
      Number(status === dryRun?.status),
    ]),
  );

  const ofEach = (name: string, help: string, value: (table: TableStatus) => number): void => {
    const values = rows.tables.map((table) => [{ table: table.name }, value(table)] as const);
    page.labelled(name, help, values);
  };
  ofEach('table_rows', 'Rows of the table.', (table) => table.rows);
  ofEach(
    'table_bytes',
    "Size of the table's rows and their index entries.",
    (table) => table.bytes,
  );
  ofEach(
    'table_is_migrating',
    "1 while the table's rows are migrated or indexed in the background.",
    (table) => Number(table.migratedRows !== null),
  );
  ofEach(
    'table_migrated_rows',
    'Rows of the table that the running migration has converted.',
    (table) => table.migratedRows ?? 0,
  );
  if (rows.builtIn) builtInTables(page, rows.builtIn);
  handlers(page, machine, rows.handlers);
}

function builtInTables(page: Page, { keys, keyBytes, effectBytes, backlogs }: BuiltInStatus): void {
  page.add({
    idempotency_keys: ['Idempotency keys in the state.', keys],
    idempotency_keys_bytes: ['Size of the idempotency keys and their stored answers.', keyBytes],
    effects_bytes: ['Size of the pending effects.', effectBytes],
  });
  if (backlogs.length === 0) return;
  const ofEach = (
    name: string,
    help: string,
    value: (backlog: (typeof backlogs)[number]) => number,
  ): void =>
    page.labelled(
      name,
      help,
      backlogs.map((one) => [{ effect: one.name }, value(one)]),
    );
  ofEach('effect_backlog', 'Pending effects of this name.', (one) => one.waiting);
  ofEach(
    'effect_failed_runs',
    'Consecutive runs of effects of this name that have failed.',
    (one) => one.failedRuns,
  );
  ofEach(
    'effect_overdue_seconds',
    'Time for which the longest-waiting effect of this name has been due.',
    ({ dueAt = Infinity }) => Math.max(0, Date.now() - dueAt) / 1000,
  );
}

function handlers(page: Page, machine: MachineInfo, called: readonly HandlerStatus[]): void {
  // A counter that appears with its first failure would show no increase.
  const uncalled = (kind: HandlerStatus['kind'], names: readonly string[]): HandlerStatus[] =>
    names.map((name) => ({ kind, name, ok: 0, rejected: 0, failed: 0, milliseconds: 0 }));
  const all = [
    ...uncalled('command', machine.commands),
    ...uncalled('query', machine.queries),
    ...called,
  ];
  page.labelled(
    'handler_calls_total',
    'Runs of a command, query or timer on this member. One that threw or exceeded a limit has failed.',
    all.flatMap((one) =>
      (['ok', 'rejected', 'failed'] as const).map(
        (outcome) => [{ kind: one.kind, handler: one.name, outcome }, one[outcome]] as const,
      ),
    ),
  );
  page.labelled(
    'handler_seconds_total',
    'Total time that a command, query or timer has run on this member.',
    all.map(({ kind, name, milliseconds }) => [{ kind, handler: name }, milliseconds / 1000]),
  );
}

function store(page: Page, { isDamaged, diskBytes }: NodeMetrics['store']): void {
  page.add({
    store_is_damaged: ['1 while entries that the disk lost are being repaired.', isDamaged],
    store_disk_bytes: ['Size of the data directory.', diskBytes],
  });
}

function resources(
  page: Page,
  metrics: NodeMetrics['resources'],
  clients: NodeMetrics['transport']['clients'],
): void {
  const { diskFreeBytes, places } = metrics;
  page.add({
    ...(diskFreeBytes !== null && {
      disk_free_bytes: ['Free space on the volume of the data directory.', diskFreeBytes],
    }),
    state_limit_bytes: ['Size of the state above which writes are refused.', metrics.maxStateBytes],
    state_heap_bytes: ['JavaScript heap that the state uses.', metrics.stateHeapBytes],
    state_heap_limit_bytes: [
      'JavaScript heap that the state may use; above it writes are refused.',
      metrics.maxStateHeapBytes,
    ],
    client_connections: ['Open connections of clients, over all protocols.', places.connections],
    client_connections_limit: [
      'Maximum number of client connections, derived from the limit of open files.',
      places.mostConnections,
    ],
    client_port_connections: ['Clients that the native client port serves.', clients.established],
    client_port_connections_limit: [
      'Maximum number of clients on the native client port.',
      clients.maxEstablished,
    ],
    client_reply_bytes: [
      'Bytes of replies waiting to be sent to native clients.',
      clients.replyBytes,
    ],
    client_event_bytes: [
      'Memory used by events of watches and live queries waiting to be sent to native clients.',
      clients.eventBytes,
    ],
    reads_deferred_total: [
      'Reads delayed because their connection had too many unsent replies, or the member was busy.',
      clients.deferredReads,
    ],
    client_requests_refused_total: [
      'Requests of native clients refused because too many were open.',
      clients.refusedRequests,
    ],
    slow_watches_ended_total: [
      'Watches and live queries of native clients ended because too many events were waiting to be sent.',
      clients.slowWatches,
    ],
    slow_clients_disconnected_total: [
      'Native clients disconnected because they did not read their replies.',
      clients.slowClients,
    ],
    open_files_limit: [
      'Maximum number of file descriptors that the process may open.',
      places.openFilesLimit,
    ],
    client_connections_refused_total: [
      'Connections of clients refused because a port was full, or too few file descriptors were left.',
      places.refusedTotal + clients.refused,
    ],
  });
}

function transport(page: Page, metrics: NodeMetrics['transport']): void {
  const { peers, peerSockets, clientSockets } = metrics;
  const ofEach = (value: (peer: (typeof peers)[number]) => number | boolean) =>
    peers.map((peer) => [{ peer: `${peer.id}` }, Number(value(peer))] as const);
  const connected = ofEach(({ isConnected }) => isConnected);
  page.labelled('peer_is_connected', '1 while the peer is connected.', connected);
  const waiting = ofEach(({ waitingBytes }) => waitingBytes);
  page.labelled('peer_queue_bytes', 'Bytes that wait to be sent to the peer.', waiting);
  for (const [who, counters] of [
    ['peer', peerSockets],
    ['client', clientSockets],
  ] as const) {
    page.add({
      [`${who}_received_bytes_total`]: [`Bytes from ${who}s.`, counters.bytesReceived],
      [`${who}_sent_bytes_total`]: [`Bytes to ${who}s.`, counters.bytesSent],
      [`${who}_received_frames_total`]: [`Frames from ${who}s.`, counters.framesReceived],
      [`${who}_sent_frames_total`]: [`Frames to ${who}s.`, counters.framesSent],
    });
  }
}

function processMetrics(page: Page, metrics: NodeMetrics['process']): void {
  page.add({
    process_uptime_seconds: [
      'Time since the start of the process.',
      metrics.uptimeMilliseconds / 1000,
    ],
    process_resident_memory_bytes: ['Resident memory.', metrics.residentBytes],
    process_heap_used_bytes: ['Heap in use.', metrics.heapUsedBytes],
    process_external_memory_bytes: ['Memory outside of the heap.', metrics.externalBytes],
    process_cpu_user_seconds_total: ['CPU time in user mode.', metrics.cpuUserMicroseconds / 1e6],
    process_cpu_system_seconds_total: [
      'CPU time in system mode.',
      metrics.cpuSystemMicroseconds / 1e6,
    ],
    turns_total: ['Turns of the event loop of the member.', metrics.turnsTotal],
  });
  page.labelled(
    'stalled_seconds_total',
    'Time in which the member did not run: it waited for a cpu, ran code, or was paused or blocked.',
    Object.entries(metrics.stalledMillisecondsTotal).map(([cause, ms]) => [{ cause }, ms / 1000]),
  );
}

function archiveMetrics(page: Page, archive: NonNullable<MemberStatus['archive']>): void {
  page.add({
    archive_lag_seconds: [
      'Age of the oldest applied entry that this member has not seen in the archive.',
      archive.lag / 1000,
    ],
    archive_pending_entries: [
      'Entries that this member holds for the archive.',
      archive.pendingEntries,
    ],
  });
}

function restorableMetrics(page: Page, status: MemberStatus, failure: string): void {
  const { restorable = null } = status.backupSchedule ?? {};
  // Omit these metrics until there is a result. A new leader first verifies the newest backup, and
  // reporting 0 for that long could fire an alert.
  if (restorable === null && failure === '') return;
  const { obstacle, ranges = [], checkedAt = 0 } = restorable ?? {};
  page.add({
    restorable: [
      'On the leader: 1 if its last check of the object store found everything needed to restore the latest state.',
      obstacle === null && !status.archive?.gap,
    ],
    restorable_since_timestamp_seconds: [
      "On the leader: the earliest restore point after the archive's last gap. 0: nothing can be restored.",
      (ranges.at(-1)?.from.time ?? 0) / 1000,
    ],
    restorable_gaps: [
      'On the leader: number of gaps between the ranges of the log that can be restored.',
      Math.max(0, ranges.length - 1),
    ],
    restorable_check_timestamp_seconds: [
      'On the leader: time of its last check of the store. 0: it has no result.',
      checkedAt / 1000,
    ],
  });
}

function backupMetrics(page: Page, metrics: BackupMetrics): void {
  const { lastSuccess, interval, bytes, duration, failuresTotal } = metrics;
  page.add({
    backup_last_success_timestamp_seconds: [
      "Time of the newest complete backup. Only the leader's value is reliable. 0: no backup is known.",
      lastSuccess / 1000,
    ],
    backup_interval_seconds: ['Time between two scheduled backups.', interval / 1000],
    backup_size_bytes: ['Size of the newest backup.', bytes],
    backup_duration_seconds: [
      'Duration of the last backup that this member made.',
      duration / 1000,
    ],
    backup_failures_total: ['Backups that failed on this member.', failuresTotal],
  });
}
