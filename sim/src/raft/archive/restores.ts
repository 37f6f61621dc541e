/**
 * Restores from the archive with the production code. Checks that a restore to an index gives the
 * state that the members had there (S34.state), and that none succeeds with entries written by a
 * fork or a clone of the cluster (S34.history).
 */
import type { Index } from '../../../../packages/core/src/index.ts';
import {
  type ArchivedEntry,
  ArchiveReplay,
  codeOf,
  fingerprintOf,
  type Segment,
  type StateMachine,
} from '../../../../packages/replica/src/index.ts';
import type { HostedMachine, MachineHost } from '../../machine/application.ts';
import type { Digest } from '../../plan/observer.ts';
import type { Ledger } from '../../properties/ledger.ts';
import type { Draw } from '../../time/random.ts';
import { msg, ref } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import { restoreCopy } from '../backup.ts';
import type { World } from '../world.ts';
import { Moments, refusalOf } from './moments.ts';
import type { StoredArchive } from './stored-archive.ts';

/** The data of every entry of a forged segment. */
const FORGED = Uint8Array.of(0xff);

const IDLE_HOST: MachineHost = {
  name: 'a restore',
  isUp: false,
  after() {},
  propose() {},
  wake() {},
  votersHeard: () => [],
  note() {},
};

export class Restores {
  /** The members' digests, by index. */
  readonly digests: Digest[] = [];
  replayedEntries = 0;
  readonly #world: World;
  readonly #ledger: Ledger;
  readonly #draw: Draw;

  constructor(world: World, ledger: Ledger) {
    this.#world = world;
    this.#ledger = ledger;
    this.#draw = world.randomness.draw('archive.restores', 0);
  }

  /** Replays from each backup before `end` up to the next, and so compares every index once. */
  checkStates(archive: StoredArchive, end: Index = Infinity): void {
    const { catalog } = archive;
    for (const [at, backup] of catalog.backups.entries()) {
      const next = catalog.backups[at + 1]?.index ?? Infinity;
      const to = Math.min(catalog.rangeFrom(backup).last, next, end);
      const refusal =
        to > backup.index ? refusalOf(() => this.#restore(archive, to, backup.index)) : null;
      if (refusal !== null)
        throw violated(
          'S34.state',
          msg`a restore to index ${ref.index(to)} is refused: ${refusal.message}`,
        );
    }
  }

  checkMoments(archive: StoredArchive): void {
    new Moments(this.#world, this.#ledger, this.#draw, archive).check();
  }

  /**
   * Another history overwrites a segment, and a clone of the disks uploads its own entries at the
   * same moment as the cluster. Either may cause a refusal, but none of their entries is applied.
   */
  checkForeignSegments(archive: StoredArchive): void {
    const { backups, segments } = archive.catalog;
    // A segment close to a backup is quick to reach, and its predecessor is not read.
    const { index } = this.#draw.pick('backup', backups);
    const nearest = segments.findIndex(({ last }) => last > index);
    const name = segments[Math.max(0, nearest + this.#draw.between('segment', -1, 1))];
    if (name === undefined) return;
    const own = archive.read(name);
    const last = Math.min(
      this.#ledger.committed,
      this.#draw.between('last', name.first, name.last + 10),
    );
    const clone = this.#forge(own, last);
    const stranger = { ...this.#forge(own, name.last - 1), history: 'another' };
    const overwritten = { ...stranger, name, entries: [...stranger.entries, own.entries.at(-1)!] };

    for (const segment of [clone, overwritten]) {
      const to = this.#draw.between('to', name.first, segment.name.last);
      const refusal = refusalOf(() => this.#restore(archive.with(segment), to));
      if (refusal?.code === 'ARCHIVE_MIXED') this.#world.note('archive:mix refused');
    }
  }

  /** Returns a segment that begins like `own`, and has other entries of the same terms. */
  #forge(own: Segment, last: Index): Segment {
    const entries = this.#ledger.canonical.slice(own.name.first, last + 1).map(
      (one): ArchivedEntry => ({
        ...one!.entry,
        kind: 'noop',
        data: FORGED,
        date: 0,
        isSkipped: false,
      }),
    );
    const fingerprint = entries.length > 0 ? fingerprintOf(entries.at(-1)!) : 0;
    return { ...own, name: { ...own.name, last, fingerprint }, digest: '', entries };
  }

  #restore(archive: StoredArchive, to: Index, from: Index = to): void {
    const { roster } = this.#world;
    const { backup, chain } = archive.catalog.plan(to, from);
    const machine: StateMachine & Partial<HostedMachine> = roster.createMachine();
    // Only the current version of an upgraded machine is replayed.
    if (roster.rollout !== null && chain[0]?.code !== codeOf(machine)) return;
    if (machine.evaluation) machine.connect?.(IDLE_HOST);
    const state = restoreCopy(backup, machine);
    const replay = new ArchiveReplay(state, machine, archive.catalog.segments);
    const subject = msg`a restore from the backup at index ${ref.index(backup.index)}`;
    let forged: Index = 0;
    replay.onApplied = ({ index, kind, data }): void => {
      if (kind === 'noop' && data[0] === FORGED[0]) forged ||= index;
      this.replayedEntries += 1;
      const [{ hi, lo }, expected] = [state.digest(), this.digests[index]];
      if (forged > 0 || (hi === expected?.hi && lo === expected.lo)) return;
      throw violated(
        'S34.state',
        msg`${subject} gives a different state at index ${ref.index(index)} than the members had`,
      );
    };

    // A state in memory never waits for rows.
    for (const name of chain) replay.apply(archive.read(name), to).next();
    if (forged > 0)
      throw violated(
        'S34.history',
        msg`${subject} takes index ${ref.index(forged)} from a segment of another cluster`,
      );
    if (state.index !== to)
      throw violated(
        'S34.state',
        msg`${subject} stops at index ${ref.index(state.index)} instead of ${ref.index(to)}`,
      );
  }
}
