/** Checks that each message which a driver delivers is one that a core has sent. */
import { crc32c } from '../../../../packages/codec/src/index.ts';
import type { InstallSnapshot, PeerMessage } from '../../../../packages/core/src/index.ts';
import { hasSameBytes } from '../../values/equality.ts';
import { msg, ref } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { DrivenMember } from './driven-member.ts';

const keyOf = ({ from, to, type, term }: PeerMessage): string => `${from} ${to} ${type} ${term}`;

export class SentMessages {
  readonly #sent = new Map<string, object[]>();
  /** The checksum of each part of a snapshot, as it first arrived anywhere. */
  readonly #chunks = new Map<string, number>();
  /** The checksum of a snapshot up to the end of each part. */
  readonly #prefixes = new Map<string, number>();

  add(message: PeerMessage): void {
    const earlier = this.#sent.get(keyOf(message)) ?? [];
    earlier.push(withoutFilledIn(message));
    this.#sent.set(keyOf(message), earlier);
  }

  check(receiver: DrivenMember, message: PeerMessage): void {
    const { type, from, term } = message;
    const sent = this.#sent.get(keyOf(message)) ?? [];
    if (sent.findLast((one) => firstDifference(one, message) === null) === undefined) {
      const closest =
        sent.length === 0
          ? ''
          : `: ${firstDifference(sent.at(-1), message)!.slice(1)} differs from the latest such message that was sent`;
      throw violated(
        'DRIVER.transport',
        msg`${receiver} received a message ${type} of term ${ref.term(term)} that member ${from} has not sent${closest}`,
      );
    }
    if (message.type !== 'InstallSnapshot') return;
    this.#checkChunk(receiver, message);
    this.#checkWhole(receiver, message);
  }

  #checkWhole(receiver: DrivenMember, { snapshot, offset, length, data }: InstallSnapshot): void {
    const before = offset === 0 ? 0 : this.#prefixes.get(`${snapshot.id} ${offset}`);
    if (before === undefined || !snapshot.checksum) return;
    const [end, checksum] = [offset + length, crc32c(data!, before)];
    this.#prefixes.set(`${snapshot.id} ${end}`, checksum);
    if (end < snapshot.size || checksum === snapshot.checksum) return;
    throw violated(
      'DRIVER.snapshot',
      msg`${receiver} received parts of the snapshot ${snapshot.id} that do not match its checksum. Send the bytes from offset to offset + length, and set checksum to 0 or to crc32c(bytes) of 'seedraft/codec'`,
    );
  }

  #checkChunk(
    receiver: DrivenMember,
    { from, snapshot, offset, length, data }: InstallSnapshot,
  ): void {
    const [part, checksum] = [
      `${length} bytes from offset ${offset} of the snapshot ${snapshot.id}`,
      crc32c(data!),
    ];
    if (!this.#chunks.has(part)) this.#chunks.set(part, checksum);
    if (data!.length === length && this.#chunks.get(part) === checksum) return;
    const found =
      data!.length === length ? 'bytes that differ from an earlier copy' : `${data!.length} bytes`;
    throw violated(
      'DRIVER.snapshot',
      msg`${receiver} received ${found} from member ${from}, in place of ${part}`,
    );
  }
}

/** Removes the fields that the sending driver has to set. */
function withoutFilledIn(message: PeerMessage): object {
  const isStored = message.type === 'AppendEntries' && message.stored === true;
  if (!isStored && message.type !== 'InstallSnapshot') return message;
  const filled = ['data', 'stored', 'entries', 'prevLogTerm'];
  return Object.fromEntries(Object.entries(message).filter(([key]) => !filled.includes(key)));
}

/**
 * The fields of entries, snapshots, configurations and members, which are known by their first. A
 * driver may give these objects further keys, which an encoding need not keep.
 */
const FIELDS = [
  ['kind', 'index', 'term', 'data', 'checksum', 'configuration'],
  [
    'lastIncludedIndex',
    'lastIncludedTerm',
    'id',
    'configuration',
    'configurationIndex',
    'size',
    'checksum',
  ],
  ['members', 'outgoing', 'autoLeave', 'highestId'],
  ['role', 'id', 'incarnation', 'name', 'peerAddress', 'clientAddress', 'priority', 'demoted'],
];

/**
 * Returns a path such as `.entries.0.data`, or null. An encoding may add keys, and drop empty ones.
 */
export function firstDifference(original: unknown, copy: unknown): string | null {
  if (original === copy || (!original && !copy) || (original === true && copy === 1)) return null;
  if (typeof original !== 'object' || typeof copy !== 'object' || !original || !copy) return '';
  if (ArrayBuffer.isView(original))
    return hasSameBytes(original as Uint8Array, copy as Uint8Array) ? null : '';
  if (Array.isArray(original) && original.length !== (copy as unknown[]).length) return '.length';
  for (const key of FIELDS.find(([first]) => first! in original) ?? Object.keys(original)) {
    const below = firstDifference(Reflect.get(original, key), Reflect.get(copy, key));
    if (below !== null) return `.${key}${below}`;
  }
  return null;
}
