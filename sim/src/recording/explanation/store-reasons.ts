/**
 * Selects the events that explain a storage violation: those that begin or end the member's writes.
 */
import { formatRuns } from '../format/log-runs.ts';
import type { Action, RecordedEvent, Recording } from '../format/recording.ts';
import { EventReasons } from './event-reasons.ts';
import { combined, major, minor, type Reason } from './reason.ts';

/** The description of each kind of disk event, other than log writes. */
const REPORTS: Partial<Record<RecordedEvent['kind'], string>> = {
  SnapshotWritten: 'a part of a snapshot is written',
  SnapshotSealed: 'a snapshot is sealed',
  SnapshotFailed: 'a read or write of a snapshot fails',
  BootstrapWritten: 'the first configuration is written',
  BootstrapFailed: 'the write of the first configuration fails',
  RowsWritten: 'rows are written',
  RowsFailed: 'a read or write of rows fails',
};

/**
 * Ranks a member's disk events for an explanation. Ordinary writes rank lowest, so that all
 * failures and faults are shown, and the latest writes fill the remaining room.
 */
export class StoreReasons extends EventReasons {
  readonly #member: string;

  constructor(recording: Recording, member: string) {
    super(recording);
    this.#member = member;
  }

  of(event: RecordedEvent): Reason | null {
    const actions = event.did.map((action) => this.#ofAction(action));
    const reason = combined([this.#ofReport(event), ...actions]);
    if (reason === null || isFailure(event)) return reason;
    // Keep events with the same text distinct, since write numbers restart at every boot.
    return { ...reason, content: String(event.number) };
  }

  #ofReport(event: RecordedEvent): Reason | null {
    const report = event.where === this.#member ? reportOf(event) : undefined;
    if (report === undefined) return null;
    const why = `the store of ${this.#member} reports that ${report}`;
    return isFailure(event) ? major(why) : minor(why);
  }

  #ofAction(action: Action): Reason | null {
    if (action.type !== 'persist' || action.member !== this.#member) return null;
    const { seq, term, truncateFrom, entries, snapshotIndex } = action;
    const parts = [
      ...(snapshotIndex > 0 ? [`the snapshot up to ${snapshotIndex}`] : []),
      ...(truncateFrom > 0 ? [`a truncation from ${truncateFrom}`] : []),
      ...(entries.length > 0 ? [formatRuns(entries)] : []),
    ];
    const content = parts.join(' and ') || `term ${term} and its vote`;
    return minor(`${this.#member} begins write ${seq}, of ${content}`);
  }
}

const isFailure = ({ kind }: RecordedEvent): boolean => kind.endsWith('Failed');

function reportOf({ kind, what }: RecordedEvent): string | undefined {
  if (kind !== 'Persisted' && kind !== 'PersistFailed') return REPORTS[kind];
  // Parse the write's number and error code from the text, since the recording has no such fields.
  const [, seq, code] = /seq=(\d+) ?(\w*)/.exec(what) ?? [];
  if (seq === undefined) return kind === 'Persisted' ? 'a write is durable' : 'a write has failed';
  return code ? `write ${seq} has failed with ${code}` : `write ${seq} is durable`;
}
