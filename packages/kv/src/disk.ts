/**
 * Connects the key-value machine to a state on disk: names the rows and ranges that an operation
 * will read, and converts between rows and snapshots.
 */
import type { Digester, MachineOnDisk, Row, RowRange, Rows } from '../../replica/src/index.ts';
import { validateCommand, validateQuery } from './commands/validate.ts';
import type { KvCommand, KvGuard, KvMeets, KvTransact } from './contract/command.ts';
import type { Keyspace } from './keyspace/keyspace.ts';
import { DiskEncoder, encodedAfter } from './storage/disk-encoder.ts';
import { DiskTable, type DiskTablePolicy, widened } from './storage/disk-table.ts';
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
    const refusal =
      operation[0] === 'meets'
        ? validateQuery(operation)
        : validateCommand(operation, this.#keys.isIsolated);
    if (refusal !== null) return [];
    const valid = operation as unknown as KvCommand | KvMeets;
    if (valid[0] === 'meets') return this.#rangesOfGuards(valid[1]);
    if (valid[0] !== 'transact') return this.#rangesOf(valid);
    return [...this.#rangesOfGuards(valid[1]), ...this.#rangesOfSteps(valid[2])];
  }

  keys(operation: unknown): readonly string[] {
    if (validateCommand(operation, this.#keys.isIsolated) !== null) return [];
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

  #rangesOfGuards(guards: readonly KvGuard[]): readonly RowRange[] {
    return guards.flatMap(([namespace, , expected]) =>
      expected[0] === 'keys' ? this.#table.rangesByHash(namespace, expected[1], expected[3]) : [],
    );
  }

  /**
   * The ranges that the steps of a transaction may read. A step may delete or shorten entries that a later step
   * scans, so each range is extended by the rows and bytes that earlier steps touch.
   */
  #rangesOfSteps(steps: readonly TransactionCommand[]): readonly RowRange[] {
    if (!steps.some(([name]) => RANGE_READERS.has(name))) return [];

    const ranges = [this.#table.rangeOfNew];
    let [rows, bytes] = [0, 0];
    for (const step of steps) {
      for (const range of this.#rangesOf(step)) ranges.push(widened(range, rows, bytes));
      rows += keysOf(step).length;
      bytes += this.#table.bytesOf(step[1], keysOf(step));
    }
    return ranges;
  }
}

const RANGE_READERS: ReadonlySet<unknown> = new Set(['scan', 'keys', 'transact', 'meets']);

function keysOf([, , named]: TransactionCommand): readonly string[] {
  if (typeof named === 'string') return [named];
  return typeof named === 'object' ? named : [];
}
