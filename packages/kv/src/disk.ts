/**
 * Connects the key-value machine to a state on disk: names the rows and ranges that an operation
 * will read, and converts between rows and snapshots.
 */
import type { Digester, MachineOnDisk, Row, RowRange, Rows } from '#replica';
import { validateCommand } from './commands/validate.ts';
import type { KvCommand, KvTransact } from './contract/command.ts';
import type { Keyspace } from './keyspace/keyspace.ts';
import { DiskEncoder, encodedAfter } from './storage/disk-encoder.ts';
import { DiskTable, type DiskTablePolicy } from './storage/disk-table.ts';
import { IndexChecker } from './storage/index-checker.ts';
import { digester, Restorer } from './storage/snapshot.ts';

type TransactionCommand = KvTransact[2][number];

export class KvOnDisk implements MachineOnDisk {
  readonly #keys: Keyspace;
  readonly #answerBytes: number;
  readonly #policy: Partial<DiskTablePolicy> | undefined;
  #rows!: Rows;
  #table!: DiskTable;

  constructor(keys: Keyspace, answerBytes: number, policy?: Partial<DiskTablePolicy>) {
    this.#keys = keys;
    this.#answerBytes = answerBytes;
    this.#policy = policy;
  }

  open(rows: Rows): void {
    this.#rows = rows;
    this.#table = new DiskTable(rows, this.#answerBytes, this.#policy);
    this.#keys.replaceBy(this.#table);
  }

  save(): void {
    this.#table.save();
  }

  ranges(operation: unknown, time: number): readonly RowRange[] {
    if (operation === undefined) return this.#table.rangesDue(time);
    if (!Array.isArray(operation) || !RANGE_READERS.has(operation[0])) return [];
    if (validateCommand(operation) !== null) return [];
    const command = operation as unknown as KvCommand;
    return command[0] === 'transact' ? this.#rangesOfSteps(command[2]) : this.#rangesOf(command);
  }

  keys(operation: unknown): readonly string[] {
    if (validateCommand(operation) !== null) return [];
    const command = operation as KvCommand;
    if (command[0] !== 'transact') return this.#rowsOf(command);
    const guarded = command[1].flatMap(([name, key]) => this.#table.rowsOfKey(name, key));
    return [...guarded, ...command[2].flatMap((step) => this.#rowsOf(step))];
  }

  #rowsOf(step: TransactionCommand): readonly string[] {
    if (typeof step[2] === 'string') return this.#table.rowsOfKey(step[1], step[2]);
    return keysOf(step).flatMap((key) => this.#table.rowsOfKey(step[1], key));
  }

  encoder(): (page: readonly Row[]) => readonly unknown[] {
    const encoder = new DiskEncoder();
    return (page) => encoder.encode(page);
  }

  encodedAfter(key: string): string {
    return encodedAfter(key);
  }

  restorer(): Restorer {
    this.open(this.#rows);
    return new Restorer(this.#table);
  }

  /** @internal */
  digester(): Digester {
    return digester();
  }

  /** @internal */
  indexChecker(): IndexChecker {
    return new IndexChecker();
  }

  #rangesOf(command: TransactionCommand): readonly RowRange[] {
    if (command[0] === 'scan') {
      const [, namespace, prefix, limit, after] = command;
      return this.#table.rangesInOrder(namespace, prefix, after, limit);
    }
    if (command[0] !== 'keys') return [];
    const [, namespace, cursor, limit] = command;
    return this.#table.rangesByHash(namespace, cursor, limit);
  }

  /**
   * The ranges that a transaction may read. A step may delete or shorten entries that a later step
   * scans, so each range is extended by the rows and bytes that earlier steps touch.
   */
  #rangesOfSteps(steps: readonly TransactionCommand[]): readonly RowRange[] {
    if (!steps.some(([name]) => RANGE_READERS.has(name))) return [];

    const ranges = [this.#table.rangeOfNew];
    let [rows, bytes] = [0, 0];
    for (const step of steps) {
      for (const range of this.#rangesOf(step)) {
        const more = range.bytes === undefined ? {} : { bytes: range.bytes + bytes };
        ranges.push({ ...range, limit: range.limit + rows, ...more });
      }
      for (const key of keysOf(step)) {
        rows += 1;
        bytes += this.#table.get(step[1], key)?.metadata.size ?? 0;
      }
    }
    return ranges;
  }
}

const RANGE_READERS: ReadonlySet<unknown> = new Set<KvCommand[0]>(['scan', 'keys', 'transact']);

function keysOf([, , named]: TransactionCommand): readonly string[] {
  if (typeof named === 'string') return [named];
  return typeof named === 'object' ? named : [];
}
