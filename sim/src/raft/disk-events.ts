/**
 * Connects a member's disk to the simulated world. Each operation that the disk completes becomes
 * an event, which the member later passes to its replica.
 */
import type { Entry } from '../../../packages/core/src/index.ts';
import type { Row } from '../../../packages/replica/src/index.ts';
import type { DiskHost } from '../disk/disk.ts';
import { EventKind } from '../time/choices.ts';
import type { Micros } from '../time/clock.ts';
import type { Stream } from '../time/random.ts';
import type { SimMember } from './member.ts';
import type { World } from './world.ts';

export class DiskEvents implements DiskHost {
  readonly #member: SimMember;
  readonly #world: World;
  readonly #streams = new Map<string, Stream>();

  constructor(member: SimMember, world: World) {
    this.#member = member;
    this.#world = world;
  }

  get name(): string {
    return this.#member.name;
  }
  get auditsAll(): boolean {
    return this.#member.auditsAll;
  }
  get hasTables(): boolean {
    return this.#member.hasTables;
  }

  after(delay: Micros, action: () => void): void {
    this.#world.scheduleDisk(this.#member, delay, action);
  }
  draw(purpose: string): number {
    let stream = this.#streams.get(purpose);
    if (stream === undefined) {
      stream = this.#world.randomness.stream(`disk.${purpose}`, this.#member.id);
      this.#streams.set(purpose, stream);
    }
    return stream.uint32();
  }
  persisted(seq: number): void {
    this.#world.completed(this.#member, EventKind.Persisted, seq, null);
  }
  persistFailed(seq: number, code: string): void {
    this.#member.store!.refused(code, this.#world.now);
    this.#world.completed(this.#member, EventKind.PersistFailed, seq, code);
  }
  snapshotWritten(id: string, offset: number): void {
    this.#world.completed(this.#member, EventKind.SnapshotWritten, offset, id);
  }
  snapshotSealed(id: string): void {
    this.#world.completed(this.#member, EventKind.SnapshotSealed, 0, id);
  }
  snapshotRead(id: string, offset: number, bytes: Uint8Array): void {
    this.#world.completed(this.#member, EventKind.SnapshotRead, offset, { id, bytes });
  }
  snapshotFailed(id: string, code: string): void {
    this.#member.store!.refused(code, this.#world.now);
    this.#world.completed(this.#member, EventKind.SnapshotFailed, 0, { id, code });
  }
  entriesRead(from: number, entries: readonly Entry[]): void {
    this.#world.completed(this.#member, EventKind.EntriesRead, from, entries);
  }
  rowsRead(token: number, rows: readonly Row[], isLast: boolean): void {
    this.#world.completed(this.#member, EventKind.RowsRead, token, { rows, isLast });
  }
  rowsWritten(token: number): void {
    this.#world.completed(this.#member, EventKind.RowsWritten, token, null);
  }
  rowsFailed(token: number, code: string): void {
    this.#member.store!.refused(code, this.#world.now);
    this.#world.completed(this.#member, EventKind.RowsFailed, token, code);
  }
  bootstrapWritten(): void {
    this.#world.completed(this.#member, EventKind.BootstrapWritten, 0, null);
  }
  bootstrapFailed(code: string): void {
    this.#member.store!.refused(code, this.#world.now);
    this.#world.completed(this.#member, EventKind.BootstrapFailed, 0, code);
  }
  durable(seq: number): void {
    for (const observer of this.#world.observers.durable) observer.onDurable(this.#member, seq);
  }
}
