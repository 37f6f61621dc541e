/**
 * The checks that have a sub-id. S22, S23, S25 and S30 to S34 each cover several subjects, so every
 * one of their violations names its check. In other rules, only checks of efficiency have a sub-id.
 *
 * A check of efficiency compares the product with a setting of the run, or with one of `BOUNDS`.
 */
import { BOUNDS } from './bounds.ts';

/** A failed `efficiency` check means waste or delay: no data was lost and no answer was wrong. */
export type CheckKind = 'safety' | 'efficiency';

export interface CheckDefinition {
  /** The sub-id, such as `S22.frame`. Ids never change. */
  readonly id: string;
  /** The rule that it belongs to, such as `S22`. */
  readonly rule: string;
  readonly kind: CheckKind;
  /** Its title, where that of its rule would mislead. */
  readonly name?: string;
  /** One sentence, shown with every violation and in the manual. */
  readonly definition: string;
}

const safety = (definition: string) => ({ kind: 'safety', definition }) as const;
const efficiency = (definition: string) => ({ kind: 'efficiency', definition }) as const;

const DEFINITIONS = {
  'S16.round': efficiency(
    'A leader starts an extra heartbeat round exactly when a read waits, and serves that read once a quorum has answered.',
  ),

  'S22.error': {
    name: 'No error escapes',
    ...safety('No error escapes from a member or from its state machine.'),
  },
  'S22.contract': {
    name: 'A member keeps its contract',
    ...safety("A member of a user's protocol keeps the contract of `defineProtocol`."),
  },
  'S22.livelock': safety(
    'Simulated time keeps advancing: no instant has more events than the plan allows, and no member asks for an immediate tick more often in a row than that.',
  ),
  'S22.frame': safety(
    'An intact frame arrives as it was sent, and a damaged or malformed one is refused.',
  ),
  'S22.handshake': safety("One side's proof in a handshake is not valid for the other side."),
  'S22.output': safety('A member sends only to members, and answers only open requests.'),
  'S22.limit': safety(
    'Entries, messages, appends in flight and the log stay within their configured limits.',
  ),
  'S22.state-size': safety(
    "A member accepts no command that adds data while its state is above its own limit, or as leader above that of a responding voter, or while a leader's disk is nearly full.",
  ),
  'S22.reserved': safety(
    'The writes that a leader has logged and not applied need at most the limit of the state plus 48 MiB together, whichever members have taken them.',
  ),
  'S22.unique': safety(
    'A leader removes no unique index that a voter of the same version has declared in its last announcement, even if that voter is down.',
  ),
  'S22.answer-size': safety("An answer with several items stays within the store's size limit."),
  'S22.client-limit': safety(
    'A client stays within the number of open requests that a member allows, the number of open commands that its session allows, and its batch size.',
  ),
  'S22.client-close': safety(
    'A client that was closed shuts down when its last operation has ended.',
  ),
  'S22.store': safety(
    'The store writes readable tail markers, and compacts only ranges that it has deleted.',
  ),
  'S22.read-back': safety(
    'A store would return the entries, snapshots and rows that it was given, whether or not anything reads them.',
  ),
  'S22.cache': safety("Every cache, index and total of a member's state agrees with its data."),
  'S22.memory': efficiency(
    `The number of messages that the core holds back is bounded by the writes and forwarded proposals in progress, and no list of the core ends a run with more than ${BOUNDS.listItems} items.`,
  ),
  'S22.log-growth': efficiency(
    'A member asks for a snapshot before its log grows by `maxLogBytes`.',
  ),
  'S22.snapshot-due': efficiency(
    'A member takes a snapshot after the configured number of entries.',
  ),
  'S22.catch-up': efficiency('A follower that has installed a snapshot gets entries at once.'),
  'S22.store-space': efficiency(
    `The store deletes dropped snapshots, and compacted entries within ${BOUNDS.writesUntilDeleted} writes.`,
  ),
  'S22.store-batch': efficiency(
    'The store compacts at most twice the configured number of chunks at once.',
  ),
  'S22.read-room': efficiency(
    'A member answers no read while earlier replies fill its connection.',
  ),
  'S22.read-time': efficiency(
    `A member begins no read after it has spent ${BOUNDS.readTime} ms on reads without a pause.`,
  ),
  'S22.page': efficiency('A state on disk reads at most one page of values at once.'),
  'S22.rows-space': efficiency(
    `A state on disk releases views that nobody reads, starts to delete dropped rows within ${BOUNDS.writesUntilDeleted} writes, and leaves none behind. At rest its values take at most ${BOUNDS.contentsFactor} times their size and the spare space.`,
  ),
  'S22.old-snapshots': efficiency(
    `Beside its newest snapshot, a member keeps only one that it is writing or still needs to receive, and those that it was sending within ${BOUNDS.snapshotTimeouts} election timeouts before the newest, to a member that had answered within the ${BOUNDS.snapshotTimeouts} before. It keeps none that its rows have replaced.`,
  ),
  'S22.records': efficiency(
    `The store deletes every record that nothing needs within ${BOUNDS.writesUntilDeleted} writes, whichever boot wrote it.`,
  ),
  'S22.log-space': efficiency(
    'A snapshot releases the entries before it, except for the configured number and those that a follower lacks.',
  ),

  'S23.forward': safety(
    'A forwarded command is appended at most once, and never if it was rejected. It gets its own outcome, not the outcome of an earlier command.',
  ),
  'S23.change': safety(
    'Exactly the invalid membership changes are refused as invalid. A change does what was asked and nothing else, and is answered once fully committed.',
  ),
  'S23.majority': safety(
    'Without `force`, a leader begins no change of members after which the working voters would be no majority.',
  ),
  'S23.transfer': safety(
    'A leadership transfer succeeds only if its target leads, and is refused only for a true reason.',
  ),
  'S23.floor': safety('A leader of this version appends no command below feature level 6.'),
  'S23.level': safety(
    'Raising the feature level fails while a member does not support the higher level.',
  ),
  'S23.malformed': safety('A malformed request is refused.'),
  'S23.outcome': safety(
    'A client is served only by its own cluster, no read ends with an unknown outcome, and no small command is refused as too large.',
  ),
  'S23.watch': safety(
    'A valid watch receives every change after its first event, once and in order; a malformed watch is refused.',
  ),
  'S23.wrong-state': safety(
    `A member answers no command or query while its rows have failed a check, after a majority has contradicted its digest, or once its digest has differed from another voter's in ${BOUNDS.disputedRounds} rounds without a majority.`,
  ),
  'S23.false-alarm': safety(
    'A member with a sound state never stops serving because of the digests of others, also during an upgrade that changes them.',
  ),
  'S23.dispute-copy': safety('A member whose state is disputed sends that state to nobody.'),
  'S23.dispute-saved': safety(
    'In a dispute, a member with a class or a replayed definition saves its state in a snapshot.',
  ),
  'S23.dispute-ends': safety(
    `A dispute ends within ${BOUNDS.disputeSeconds} s once one state is accepted, or once a voter returns that makes a majority and lacked no compacted entry when the dispute began. This is checked if the links and disks have no faults.`,
  ),
  'S23.accept': safety(
    'A member takes its state as accepted only on an order that came while it reported that state as wrong.',
  ),
  'S23.stop-time': safety('A graceful stop ends within its time limit, whatever hangs.'),
  'S23.stop-handover': safety(
    'A leader that stops gracefully hands over, if a voter with the whole log answers and does not decline.',
  ),
  'S23.stop-drain': safety(
    'A member that stops gracefully answers its open requests, unless time is short.',
  ),
  'S23.stop-snapshot': safety(
    'A member that stops gracefully takes a snapshot if a start would replay commands of a class or a definition, or its state has just moved into memory, unless time is short.',
  ),
  'S23.stop-rollback': safety(
    'A graceful stop takes neither the first snapshot of a new version, nor one that a running member cannot read, unless the state is disputed.',
  ),
  'S23.stop-archive': safety(
    'A member that stops gracefully uploads its remaining entries. If time is short, it warns instead.',
  ),
  'S23.read-timeout': efficiency(
    `A read waits for another member for at most ${BOUNDS.readTimeouts} election timeouts.`,
  ),
  'S23.watch-age': efficiency(
    `A member in contact with its leader stops serving watches and live queries once it has left a committed entry unapplied for ${BOUNDS.watchTimeouts} election timeouts, unless a large message is arriving.`,
  ),
  'S23.leaderless': efficiency(
    'A member that knows no leader lets no request wait. Only a read may wait, if reads have used up their time slice or the send buffer is full.',
  ),
  'S23.wake-up': efficiency(
    `After each input, a member leaves nothing waiting that could run, unless its timer is due at once, or with tables within ${BOUNDS.wakeUpDelay} ms.`,
  ),

  'S25.resend': efficiency(
    `A leader sends a follower the same data at most ${BOUNDS.resends} times per heartbeat (for a snapshot, per election timeout and boot of the follower). A snapshot that replaces an unreadable one counts as new data.`,
  ),
  'S25.catch-up': efficiency(
    `A leader that can keep its log on disk sends a follower that takes its chunks at most ${BOUNDS.workFactor} different snapshots before it has caught up.`,
  ),
  'S25.repeat': efficiency(
    `In a drill, members send entries and chunks, and take snapshots, at most ${BOUNDS.workFactor} times as often as needed.`,
  ),
  'S25.rest': efficiency(
    'After a drill the disks become idle, and members send little besides heartbeats.',
  ),
  'S25.reply': efficiency(
    'A follower answers its leader before the entries are durable only to confirm a new heartbeat round.',
  ),
  'S25.rewrite': efficiency('A member does not repeat a write that is durable.'),
  'S25.full-disk': efficiency(
    `A member tries a full disk at most ${BOUNDS.fullDiskWrites} times per heartbeat.`,
  ),
  'S25.sync': efficiency(
    'The store syncs no empty batch, and syncs its tail marker only for a new term or vote, or on request.',
  ),
  'S25.collect': efficiency(
    'A member with its state on disk moves values to free space only if they take more than the configured spare space.',
  ),
  'S25.scan': efficiency('A member reads its whole state on disk only for a follower or a backup.'),
  'S25.link-wait': efficiency(
    'On links that have low bandwidth or high latency but no faults, an operation succeeds if its timeout gives them ample time.',
  ),
  'S25.link-bytes': efficiency(
    `On slow links without faults, a client or a member sends at most ${BOUNDS.workFactor} times the bytes of all operations.`,
  ),
  'S25.link-queue': efficiency(
    `A leader that knows the rate of its links limits its queue. Ahead of a new entry, it queues at most ${BOUNDS.workFactor} entries of the same size, plus as many as the links can send in ${BOUNDS.workFactor} election timeouts.`,
  ),
  'S25.majority': efficiency(
    `With PreVote and CheckQuorum, while one member has a fault and the others are a healthy majority, clients are still served. A client waits for a success no longer than ${BOUNDS.serviceTimeouts} maximum election timeouts, plus twice its own timeout, plus the time to send ${BOUNDS.serviceEntries} values besides its own.`,
  ),
  'S25.client-retry': efficiency(
    `A client retries what is safe to retry. It tries a refused operation at most ${BOUNDS.refusedAttempts} times, and sends a member at most ${BOUNDS.requestsPerSecond} unsuccessful requests a second.`,
  ),
  'S25.client-probe': efficiency(
    `A client probes a member at most ${BOUNDS.probes} times per \`timeouts.silence\`.`,
  ),
  'S25.client-session': efficiency(
    `A client keeps its session while operations use it, and drops it when it has expired, also during a freeze, or was unused for ${BOUNDS.idleSessionTimeouts} session timeouts.`,
  ),
  'S25.client-wait': efficiency(
    'A client waits no longer than its longest back-off, probes a silent member, and tries every member that it knows.',
  ),
  'S25.client-timeout': efficiency(
    'A call ends with the first answer that arrives, or else at its timeout. A client waits for a slow member for three times `timeouts.silence`.',
  ),
  'S25.client-idle': efficiency('A client closes all but one of its idle connections.'),

  'S26.delay': efficiency(
    `Nothing delays an election: a follower waits one election timeout (at most ${BOUNDS.outrankedTimeouts} if others have priority), voters grant what they may, a quorum takes effect at once, and so does a handover. A leadership transfer ends by its timeout. While a member receives a snapshot, it may ignore a candidate that has no entry of the leader's term.`,
  ),
  'S26.link': efficiency(
    'On links that have low bandwidth or high latency but no faults, no election begins, unless several writes at once overload the leader.',
  ),
  'S26.unfit': efficiency(
    'A member must decline to become leader while it loads a snapshot, or knows that its state is wrong.',
  ),
  'S26.overload': efficiency(
    `After a member has given up leadership because its links were overloaded, it waits at least ${BOUNDS.backoffTimeouts} maximum election timeouts. Until then, it neither gives up leadership for that reason again, nor uses its priority to become leader.`,
  ),

  'S30.emit': safety(
    'An effect has the owner, the key for `cancel` and the bounds that its definition gives it.',
  ),
  'S30.commit': safety(
    'A member runs an effect only if the effect is pending in the rows that it has applied, and runs it with the key and input of its commit.',
  ),
  'S30.concurrency': safety(
    "A member runs no more effects at once than the effect's definition allows, in all and for one owner, and never two with the same key.",
  ),
  'S30.wait': safety(
    'An owner whose attempts hang delays no other owner, or for one `timeout` if the definition lets it have all slots.',
  ),
  'S30.paused': safety(
    'No effect, command or timer begins to run while it is paused, and no command is refused outside a pause.',
  ),
  'S30.result': safety(
    'An effect ends only after a run has succeeded or it was abandoned, its commands take exactly one outcome, and no member repeats its own run that has returned.',
  ),
  'S30.bound': safety(
    'No attempt starts or goes on after its effect was abandoned, none starts beyond `maxAttempts` or `maxAge`, and no two have the same number.',
  ),
  'S30.abandon': safety(
    'An effect is abandoned only for a true reason, `mayHaveRun` is false only if no attempt has started, and no member abandons an effect whose result it knows, unless that was refused up to a bound.',
  ),
  'S30.handover': safety(
    'If leaders change only by plan, no effect whose run succeeds in time is repeated or abandoned.',
  ),
  'S30.share': safety(
    'A backlog of timers leaves a share of the leader to the results of effects.',
  ),
  'S30.age': safety('An effect ends soon after its `maxAge`, even if its result is refused.'),
  'S30.end': safety('Within the time limit, the healed majority runs every effect that is due.'),

  'S31.once': safety('A command with an idempotency key runs once, even if it is rejected.'),
  'S31.answer': safety(
    "A repeated command with the same idempotency key gets the first answer, and a different command or input with that key gets `KEY_REUSED`. One caller's keys never affect another caller.",
  ),

  'S32.result': safety("A live result is the query's result for that caller at its index."),
  'S32.order': safety(
    "A live result is never older than the one before it, or than the client's last answered command.",
  ),
  'S32.latest': safety(
    'A member sends every live query its latest result, and after healing that result reaches the client within the time limit.',
  ),
  'S32.work': efficiency('A commit runs only the live queries whose rows or ranges it wrote.'),
  'S33.budget': safety('Handlers never keep a member from its timers for an election timeout.'),
  'S33.rows': safety(
    'Rows that are always slow, or that end their process, leave most of the time to the rest.',
  ),
  'S33.blame': safety('A handler that was only delayed does not fail with a timeout.'),

  'S34.state': safety(
    'A restore to any archived index gives the state that the members had there.',
  ),
  'S34.time': safety(
    'A restore to a time includes no command that was appended after that time. With tables, it includes every earlier change. If a clock was wrong, the restore may be refused.',
  ),
  'S34.complete': safety(
    'Once the faults of the cluster and the archive store have ended, the archive reaches the last log entry. It may skip entries only if it marks the gap, and no healed member could have uploaded them.',
  ),
  'S34.restorable': safety(
    'Whenever a leader says that the archive is up to date, and the store has lost nothing since its last check, a restore reaches its state. Once cluster and store are healed, the current state can be restored.',
  ),
  'S34.retention': safety('Retention deletes nothing that a restore within its period needs.'),
  'S34.sound': safety('A member whose state is corrupt or disputed makes no scheduled backup.'),
  'S34.fork': safety(
    'A cluster that nobody has restored or copied keeps the id of its history in the archive.',
  ),
  'S34.history': safety(
    'No restore succeeds with entries of another history, or of a clone that has written beside the cluster.',
  ),

  // These are the duties of a user's own driver of the core.
  'DRIVER.input': safety(
    'Every input has the right shape, and acknowledges only work that the core has requested.',
  ),
  'DRIVER.clock': safety('`at` comes from a monotonic clock, and never decreases.'),
  'DRIVER.transport': safety(
    'A message arrives as it was sent, or not at all. Nothing changes the bytes of an entry.',
  ),
  'DRIVER.durable': safety(
    'All data that a member has confirmed with `Persisted`, or has loaded at its start, survives a power loss.',
  ),
  'DRIVER.restart': safety(
    'A member restarts with the same `id`, the same `voters` and a new `seed`. The state that it loads is the result of all its writes.',
  ),
  'DRIVER.snapshot': safety(
    '`InstallSnapshot` carries the bytes that it names, and `SnapshotStored` reports only bytes that have arrived.',
  ),
  'DRIVER.failure': safety('A member whose write has failed is restarted from its storage.'),
  'DRIVER.tick': safety('The core gets a `Tick` at its `deadline`.'),
  'DRIVER.persist': safety(
    'Each write is answered by `Persisted`, and each chunk by `SnapshotStored`.',
  ),
  'DRIVER.apply': safety('Commits and installed snapshots are answered by `Applied`.'),
  'DRIVER.compact': safety('The event `SnapshotNeeded` is answered by `Compact`.'),
  'DRIVER.send': safety(
    'Once the network works, messages arrive, so that a leader brings every member up to date.',
  ),
} as const;

export type CheckId = keyof typeof DEFINITIONS;

/**
 * The checks that a store returns what it was given, and that caches agree with their data. They
 * run only at intervals, unless a plan has `audits: 'all'`.
 */
export const SAMPLED_AUDITS: readonly string[] = ['S22.read-back', 'S22.cache'] satisfies CheckId[];

/** In the order of their rules. Those of MACHINE are in machine/checks.ts. */
export const RULE_CHECKS: readonly CheckDefinition[] = Object.entries(DEFINITIONS).map(
  ([id, definition]) => ({ id, rule: id.slice(0, id.indexOf('.')), ...definition }),
);

export function checkNamed(id: string): CheckDefinition | undefined {
  return RULE_CHECKS.find((check) => check.id === id);
}
