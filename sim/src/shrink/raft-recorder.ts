/** Records the timed run of a Raft cluster as steps. */

import type { MemberChange } from '../../../packages/core/src/index.ts';
import type { AskedRequest } from '../../../packages/replica/src/index.ts';
import type { Submission } from '../clients/connection.ts';
import { CLIENT_BASE, endpointName, type Flight } from '../engine/link.ts';
import type { NetworkTrace } from '../engine/network.ts';
import type { DiskFault, MemberView, Observer } from '../plan/observer.ts';
import type { Plan } from '../plan/plan.ts';
import type { SimMember } from '../raft/member.ts';
import type { World } from '../raft/world.ts';
import { run } from '../run/run.ts';
import { parseSchedule } from '../schedule/parse.ts';
import { DISK_STEPS, type ScheduledChange, type ScheduleStep } from '../schedule/step.ts';
import { withDuplicates } from '../steps/player.ts';
import { EventKind } from '../time/choices.ts';
import { StepRecorder } from './step-recorder.ts';

/** Runs a plan, and returns its steps. They stand for a schedule's `heal` too. */
export function raftStepsOf(plan: Plan): readonly ScheduleStep[] {
  const steps = parseSchedule(plan.schedule ?? [], 'raft').filter(({ step }) => step !== 'heal');
  let members: readonly SimMember[] = [];
  run(plan, {
    earlyObservers(world) {
      members = (world as World).members;
      return [new RaftRecorder(world as World, steps)];
    },
  });
  // A rule that watches disks throws before the member is notified, so the last write has no event.
  for (const { name } of members) steps.push({ step: 'persisted', member: name });
  return withDuplicates(steps);
}

/** Besides `Persisted`, the events in which a disk tells its member of something. */
const OF_DISKS: ReadonlySet<number> = new Set([
  EventKind.PersistFailed,
  EventKind.SnapshotFailed,
  EventKind.BootstrapFailed,
  EventKind.BootstrapWritten,
  EventKind.SnapshotWritten,
  EventKind.SnapshotSealed,
  EventKind.SnapshotRead,
]);

class RaftRecorder extends StepRecorder<SimMember> implements Observer, NetworkTrace {
  readonly #world: World;
  /** The requests that clients have sent, by link and key. */
  readonly #submissions = new Map<string, Submission>();
  /** By client: the ids of its operations, whose positions are their numbers in steps. */
  readonly #operations = new Map<number, number[]>();

  constructor(world: World, steps: ScheduleStep[]) {
    super(world, steps);
    this.#world = world;
    world.network.trace = this;
  }

  protected followClock(member: SimMember): void {
    this.add({ step: 'clock', member: member.name, shows: member.clock() });
  }

  protected override onEvent(kind: number, a: number, b: number, key: number): void {
    super.onEvent(kind, a, b, key);
    const world = this.#world;
    if (OF_DISKS.has(kind)) this.addAt(world.member(b), 'persisted');
    else if (kind === EventKind.Campaign) this.addAt(world.member(b), 'campaign');
    else if (kind === EventKind.Boot && key === 0 && a > world.plan.members.length)
      this.add({ step: 'spawn', member: endpointName(a) });
    else if (kind === EventKind.PeerDown) {
      const [member, subject] = [endpointName(b), endpointName(key)];
      this.addInput(world.member(b), { step: 'peer-down', member, subject });
    } else if (kind === EventKind.ClientRequest) {
      const step = this.#requestOf(this.#submissions.get(`${a} ${b} ${key}`), endpointName(b));
      if (step !== null) this.addInput(world.member(b), step);
    }
  }

  onCrash({ name }: MemberView): void {
    this.add({ step: 'crash', member: name, kept: 0 });
  }

  onWipe({ name }: MemberView): void {
    this.add({ step: 'wipe', member: name });
  }

  onDiskFault({ name }: MemberView, { kind }: DiskFault): void {
    const step = DISK_STEPS.find((known) => known === kind);
    if (step !== undefined) this.add({ step, member: name });
  }

  onOrder({ id, name }: MemberView, request: AskedRequest['request']): void {
    const step = orderOf(request, name);
    if (step !== null) this.addInput(this.#world.member(id), step);
  }

  onSend({ link, key, message }: Flight): void {
    if (link!.from >= CLIENT_BASE)
      this.#submissions.set(`${link!.from} ${link!.to} ${key}`, message as Submission);
  }
  onLost(): void {}

  #requestOf(submission: Submission | undefined, member: string): ScheduleStep | null {
    if (submission === undefined) return null;
    const { client, operation, request } = submission;
    if (operation === null) {
      if (request.type !== 'OpenSession') return null;
      return { step: 'session', member, client, timeout: request.timeout };
    }

    const ids = this.#operations.getOrInsert(client, []);
    if (!ids.includes(operation.id)) ids.push(operation.id);
    const number = ids.indexOf(operation.id) + 1;
    const asked = { member, client, operation: number, key: keyOf(operation.input) };
    const { ttl } = operation.input as { readonly ttl?: number };
    if (ttl !== undefined) return { step: 'put', ...asked, ttl };
    const read = operation.mode === 'lease' ? 'lease-get' : 'get';
    return { step: operation.readOnly ? read : 'put', ...asked };
  }
}

/** Converts an operator's request to a step. Returns null if no step can express it. */
function orderOf(request: AskedRequest['request'], member: string): ScheduleStep | null {
  if (request.type === 'Snapshot') return { step: 'snapshot', member };
  if (request.type === 'TransferLeadership') {
    return { step: 'transfer', member, subject: endpointName(request.target) };
  }
  if (request.type !== 'ChangeMembership') return null;
  const changes = request.changes.map(changeOf);
  if (!changes.every((change) => change !== null)) return null;
  return { step: 'change', member, mode: request.mode, changes };
}

function changeOf(change: MemberChange): ScheduledChange | null {
  if (change.type === 'update') return null;
  if (change.type !== 'add') return { change: change.type, subject: endpointName(change.id) };
  const { id, role } = change.member;
  return { change: role === 'learner' ? 'add learner' : 'add', subject: endpointName(id) };
}

/** Returns the key of an operation, or of the first write in a batch. */
function keyOf(input: unknown): string {
  const one = (Array.isArray(input) ? input[0] : input) as { key?: unknown } | null;
  return typeof one?.key === 'string' ? one.key.replaceAll(/\s/g, '-') : 'k0';
}
