/**
 * Observes a replay, and reports what it changes. It listens to the machine and does not read the
 * entries, since a repeated, refused or stale entry changes nothing.
 */
import type { KvChangeKind, KvMachine } from '../../../kv/src/index.ts';
import {
  inputOf,
  isBuiltInName,
  isRequest,
  type Key,
  type RowChange,
  rowChanges,
  type TableMachine,
  toJson,
} from '../../../machine/src/index.ts';
import {
  type ArchivedEntry,
  type ArchiveReplay,
  BATCH,
  decodeEnvelope,
  TICK,
} from '../../../replica/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import type { RestoredState } from './restored-state.ts';

export interface ChangeFilter {
  /** Only later entries are reported. */
  readonly after: number;
  /** A table, or a namespace of the key-value store. */
  readonly table: string | undefined;
  /** A key as text or as JSON. */
  readonly key: string | undefined;
  /** Collects every namespace that changes, including those that the filter excludes. */
  readonly namespaces: Set<string>;
}

interface Described {
  readonly change: 'insert' | 'update' | 'delete' | 'command' | KvChangeKind;
  readonly table?: string | null;
  readonly namespace?: string;
  readonly key?: Key | null;
  readonly before?: unknown;
  readonly after?: unknown;
  readonly cause?: 'command' | 'timer' | 'migration' | 'import' | 'drop' | 'bookkeeping' | 'flush';
  /** With tables, the names of the commands that share the entry. */
  readonly commands?: readonly string[];
  readonly command?: unknown;
  readonly input?: unknown;
}

export interface Change extends Described {
  readonly index: number;
  readonly date: number;
  /** The client's session, or 0. */
  readonly session: number;
}

/** Returns the changes since its last call. */
type Collector = (entry: ArchivedEntry) => readonly Described[];

export function observeChanges(
  { machine, state }: RestoredState,
  filter: ChangeFilter,
  report: (change: Change) => void,
): ArchiveReplay['onApplied'] {
  let collect: Collector;
  if (machine.evaluation) collect = ofTables(machine as TableMachine, filter);
  else if (machine.isKeyValueStore) collect = ofKeys(machine as KvMachine, filter);
  else collect = ofCommands(state, filter);
  return (entry) => {
    const changes = collect(entry);
    if (changes.length === 0) return;
    const { sessionId: session } = decodeEnvelope(entry);
    for (const change of changes)
      report({ index: entry.index, date: entry.date, session, ...change });
  };
}

function ofTables(machine: TableMachine, filter: ChangeFilter): Collector {
  const json = compactJson(filter.key);
  const isKey = (key: unknown): boolean =>
    key === filter.key || JSON.stringify(toJson(key)) === json;
  const isWanted = (table: string | null, key: Key | null): boolean =>
    (filter.table === undefined
      ? !isBuiltInName(table ?? '')
      : (table ?? '$fields') === filter.table) &&
    (filter.key === undefined || isKey(key) || (Array.isArray(key) && isKey(key[0])));
  let rows: RowChange[] = [];
  const { write } = machine.evaluation;
  machine.evaluation.write = (change, index): void => {
    if (index > filter.after) rows = rowChanges(change, machine.rows, isWanted);
    write(change, index);
  };
  return (entry) => {
    if (rows.length === 0) return [];
    const { kind, body } = decodeEnvelope(entry);
    const requests = kind === BATCH ? (body as unknown[]) : [body];
    const commands = [...new Set(requests.filter(isRequest).map(([name]) => name))];
    return rows.splice(0).map((row): Described => {
      const { isMigrated: _, ...shown } = row;
      const change = 'after' in row ? ('before' in row ? 'update' : 'insert') : 'delete';
      return {
        change,
        ...shown,
        cause: commands.length > 0 ? 'command' : causeOf(row, kind === TICK),
        commands,
      };
    });
  };
}

/** The log has no name for a built-in operation, so it is told by what it does. */
function causeOf(row: RowChange, isTick: boolean): NonNullable<Described['cause']> {
  if (isTick && row.table === '$effects') return 'timer';
  if (isBuiltInName(row.table ?? '')) return 'bookkeeping';
  if (isTick) return row.isMigrated ? 'migration' : 'timer';
  return 'after' in row ? 'import' : 'drop';
}

function compactJson(text: string | undefined): string | undefined {
  try {
    return text && JSON.stringify(JSON.parse(text));
  } catch {
    return undefined;
  }
}

function ofKeys(machine: KvMachine, filter: ChangeFilter): Collector {
  const changes: Described[] = [];
  machine.watchAll((index, { kind, namespace, key, item, previous }) => {
    if (index <= filter.after) return;
    filter.namespaces.add(namespace);
    if ((filter.table ?? namespace) !== namespace) return;
    // The ports for other protocols keep their own data there.
    if (filter.table === undefined && namespace === '$api') return;
    // A flush is reported once for the namespace, and then once for each key that it deleted.
    const isOfKey = kind !== 'flush' || previous !== undefined;
    if (isOfKey && (filter.key ?? key) !== key) return;
    changes.push({
      change: kind === 'flush' && isOfKey ? 'delete' : kind,
      namespace,
      key: isOfKey ? key : null,
      ...(kind === 'flush' && isOfKey && { cause: 'flush' as const }),
      ...(previous && { before: previous.value }),
      ...(item && { after: item.value }),
    });
  });
  return () => changes.splice(0);
}

function ofCommands(
  { calls, definition }: RestoredState['state'],
  filter: ChangeFilter,
): Collector {
  if (filter.table !== undefined || filter.key !== undefined)
    throw new UsageError(
      'this state machine has no tables, so only its commands can be listed: leave out --table and --key.',
    );
  let hasRun = false;
  const apply = calls.apply.bind(calls);
  calls.apply = (command, context, validation): unknown => {
    hasRun = context.index > filter.after;
    return apply(command, context, validation);
  };
  return (entry) => {
    if (!hasRun) return [];
    hasRun = false;
    const { kind, body } = decodeEnvelope(entry);
    return (kind === BATCH ? (body as unknown[]) : [body]).map((command) => ({
      change: 'command',
      ...(definition ? namedCommand(command) : { command }),
    }));
  };
}

function namedCommand(command: unknown): Pick<Described, 'command' | 'input'> {
  try {
    if (!isRequest(command)) return { command };
    return { command: command[0], ...(command.length > 1 && { input: inputOf(command) }) };
  } catch {
    return { command };
  }
}
