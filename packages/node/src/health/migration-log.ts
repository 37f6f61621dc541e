/** Logs the steps of a migration, as this member's rows go through them. */
import type { Evaluation, FinishedWork, TableStatus } from '../../../replica/src/index.ts';
import type { EventLog } from '../runtime/events.ts';
import { editedIndexesOf, ifReadable } from './tables.ts';

export class MigrationLog {
  /** A message for each unique index that this member declares and has seen removed. */
  readonly missingIndexes = new Map<string, string>();
  readonly #evaluation: Evaluation;
  readonly #ownVersion: number;
  /** The log's last index at the start. The member may have applied those entries before. */
  readonly #replayed: number;
  readonly #log: EventLog;
  #version = 0;
  #hasPassed = false;
  readonly #edited = new Set<string>();
  /** Such as `the field draft`. */
  #lacked: readonly string[] = [];
  #uniqueIndexes: readonly string[] = [];
  /** Such as `the migration of users`. */
  #running = new Set<string>();

  constructor(evaluation: Evaluation, ownVersion: number, replayed: number, log: EventLog) {
    this.#evaluation = evaluation;
    this.#ownVersion = ownVersion;
    this.#replayed = replayed;
    this.#log = log;
  }

  /** Logs what has changed since the last call. */
  check(finishedAtOnce: readonly FinishedWork[] = []): void {
    const { version, index } = this.#evaluation.head();
    const tables = ifReadable(this.#evaluation.tables);
    // While a snapshot is being installed, the rows have no version.
    if (version === 0 || tables === null) return;

    const dryRun = ifReadable(this.#evaluation.dryRun);
    const hasPassed = dryRun?.status === 'passed';
    if (hasPassed && !this.#hasPassed) {
      const versions = `from version ${version} to ${this.#ownVersion}`;
      this.#say(`the dry run ${versions} has passed on ${rowsText(dryRun.rows)}`);
    }
    this.#hasPassed = hasPassed;

    for (const name of editedIndexesOf(this.#evaluation)) {
      if (this.#edited.has(name)) continue;
      this.#edited.add(name);
      this.#warn(
        `the function of the index ${name} has changed: the index is rebuilt once a member with this code leads`,
      );
    }

    const say = (sentence: string): void => {
      if (index > this.#replayed) this.#say(sentence);
    };
    const isSwitch = this.#version !== 0 && version > this.#version;
    if (isSwitch) say(`the rows have switched from version ${this.#version} to ${version}`);
    this.#version = version;

    const names = tables.map(({ name }) => name);
    this.#noteUnique(this.#evaluation.indexes.droppedBy(names), index > this.#replayed);
    this.#sayLacked(names);

    const before = this.#running;
    this.#running = new Set();
    for (const table of tables) {
      const running = workOn(table, isSwitch, before);
      const finished = finishedAtOnce.filter((one) => one.table === table.name).map(nameOf);
      for (const work of [...running, ...finished]) {
        if (!before.has(work)) say(`${work} has begun, on ${rowsText(table.rows)}`);
        before.add(work);
      }
      for (const work of running) this.#running.add(work);
    }
    for (const work of before) if (!this.#running.has(work)) say(`${work} has ended`);
  }

  #noteUnique(stored: readonly string[], isNews: boolean): void {
    for (const name of stored) this.missingIndexes.delete(name);
    for (const name of this.#uniqueIndexes) {
      if (stored.includes(name)) continue;
      if (isNews)
        this.#warn(
          `the unique index ${name} was removed, since the leader's code does not declare it`,
        );
      if (this.#evaluation.indexes.declared.includes(name))
        this.missingIndexes.set(
          name,
          `This member declares the unique index ${name}, but a leader whose code does not declare the index has removed it, so duplicates are accepted. Deploy the same code to every member.`,
        );
    }
    this.#uniqueIndexes = stored;
  }

  #sayLacked(tables: readonly string[]): void {
    const { indexes, fields } = this.#evaluation;
    const lacked = [
      ...tables
        .filter((name) => !indexes.declared.includes(name))
        .map((name) => `the table ${name}`),
      ...fields().lacked.map((name) => `the field ${name}`),
    ];
    for (const one of lacked) {
      if (this.#lacked.includes(one)) continue;
      this.#say(
        `${one} is stored, but this member's code does not declare it. Its data is kept, but not used`,
      );
    }
    this.#lacked = lacked;
  }

  #warn(sentence: string): void {
    this.#log({ type: 'Migration', sentence, isWarning: true });
  }

  #say(sentence: string): void {
    this.#log({ type: 'Migration', sentence });
  }
}

function workOn(table: TableStatus, isSwitch: boolean, before: ReadonlySet<string>): string[] {
  const { name, migratedRows, unbuiltIndexes } = table;
  if (migratedRows === null) return [];
  const migration = nameOf({ table: name });
  const builds = unbuiltIndexes.map((index) => nameOf({ table: name, index }));
  return isSwitch || builds.length === 0 || before.has(migration) ? [migration, ...builds] : builds;
}

const nameOf = ({ table, index }: FinishedWork): string =>
  index === undefined ? `the migration of ${table}` : `the build of the index ${table}.${index}`;

const rowsText = (count: number): string =>
  count === 1 ? '1 row' : `${count.toLocaleString('en')} rows`;
