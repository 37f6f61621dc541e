/**
 * Computes the digest of a backup from its bytes. The digest in its header is the member's running
 * sum, and its checksums were computed from the same rows, so neither shows that those were corrupt.
 */
import { type Digest, hexOf } from '../../codec/src/index.ts';
import { defaultConfig } from '../../core/src/index.ts';
import { isFirstChunk, KvMachine } from '../../kv/src/index.ts';
import { machineWithoutCode, writerOf } from '../../machine/src/index.ts';
import { PieceReader, replaceFirstChunk, SnapshotDigest } from '../../replica/src/index.ts';
import type { BackupFile } from '../../store/src/level/index.ts';
import { partsOf, withBeginning } from './restore.ts';

type Digester = ConstructorParameters<typeof SnapshotDigest>[0];

/** `unknown`: the state may be neither keys nor tables, so only its machine's code has its digest. */
export type DigestVerdict = 'right' | 'wrong' | 'unknown';

export class BackupDigest {
  /** How many parts it took to complete the machine's first chunk. */
  firstParts = 0;
  /** Both are set by `end`. See `ComputedDigest`. */
  computed = '';
  firstChunk: unknown;
  readonly #pieces = new PieceReader();
  #machine: Digester | undefined;
  /** Null once it is clear that the digest cannot be computed. */
  #digest: SnapshotDigest | null = new SnapshotDigest({
    take: (chunk) => {
      this.#machine ??= digesterFor(chunk);
      this.#machine.take(chunk);
    },
    end: () => this.#machine!.end(),
  });

  /** Takes the next bytes of the state. */
  readonly take = (part: Uint8Array): void => {
    if (this.#digest === null) return;
    if (this.#machine === undefined) this.firstParts += 1;
    try {
      for (const piece of this.#pieces.take(part)) this.#digest.take(piece);
    } catch {
      // The machine is a user's, although it may begin its snapshots like the key-value store.
      this.#digest = null;
    }
  };

  /** `recorded` is the digest in the backup's header. */
  end(recorded: string): DigestVerdict {
    try {
      const { digest, firstChunk } = this.#digest!.end();
      this.computed = hex(digest);
      this.firstChunk = firstChunk;
      if (!this.#pieces.isWhole) return 'wrong';
      if (this.computed === recorded) return firstChunk === undefined ? 'right' : 'wrong';
      // A class may wrap the key-value store and have no digest. An empty store records the same.
      const mayHaveNone = hex(this.#digest!.withoutMachine()) === recorded;
      return mayHaveNone ? 'unknown' : 'wrong';
    } catch {
      return 'unknown';
    }
  }
}

const hex = ({ hi, lo }: Digest): string => hexOf(hi) + hexOf(lo);

function digesterFor(firstChunk: unknown): Digester {
  if (isFirstChunk(firstChunk)) return new KvMachine().disk.digester!();
  if (writerOf(firstChunk)?.hasTables) return machineWithoutCode(null).disk.digester!();
  throw new TypeError('the state is neither keys nor tables');
}

/** The cause of a `wrong` verdict, without a full stop. */
export function describeWrongDigest(name: string): string {
  return `the state in ${name} does not match its digest: the rows of the member were corrupt, so it may hold old or deleted values`;
}

/**
 * Checks the digest of a backup. If it is wrong, `backup` records the digest of the state as it is,
 * so that members load it. The file stays unchanged.
 */
export function checkDigest(given: BackupFile): { verdict: DigestVerdict; backup: BackupFile } {
  const digest = new BackupDigest();
  for (const part of partsOf(given)) digest.take(part);
  const verdict = digest.end(given.about.stateDigest);
  if (verdict !== 'wrong') return { verdict, backup: given };

  const backup = { ...given, about: { ...given.about, stateDigest: digest.computed } };
  const { firstChunk, firstParts } = digest;
  if (firstChunk === undefined) return { verdict, backup };
  const old = Buffer.concat(Array.from({ length: firstParts }, (_, at) => given.readChunk(at)));
  const bytes = Buffer.concat(replaceFirstChunk(old, firstChunk));
  const size = defaultConfig.snapshotChunkBytes;
  const parts = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
    bytes.subarray(at * size, (at + 1) * size),
  );
  return { verdict, backup: withBeginning(backup, firstParts, parts) };
}
