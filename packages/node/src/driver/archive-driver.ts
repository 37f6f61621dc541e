/** Connects the replica's archive of the log to an object store, and reports its problems. */
import type {
  ArchiveAnswer,
  ArchiveOptions,
  ArchiveStatus,
  DataDirectory,
  Replica,
} from '../../../replica/src/index.ts';
import type { Problems } from '../runtime/problems.ts';
import type { NodeArchive } from '../settings/options.ts';
import type { StoreInbox } from './store-inbox.ts';

/** A follower is three intervals behind when all is well. */
const LAGGING_INTERVALS = 6;

export function archiveOptions(
  { interval, storeOf }: NodeArchive,
  clusterId: string,
  directory: DataDirectory,
  inbox: StoreInbox,
): ArchiveOptions {
  const store = storeOf(clusterId);
  const answer = (request: Promise<ArchiveAnswer>): void =>
    void request.then(inbox.archiveAnswered, ({ message }: Error) =>
      inbox.archiveAnswered({ type: 'Failed', message }),
    );
  return {
    interval,
    directory,
    store: {
      list: (folder, after) =>
        answer(store.list(folder, after).then((listing) => ({ type: 'Listed', ...listing }))),
      write: (key, bytes) => answer(store.write(key, bytes).then(() => ({ type: 'Written' }))),
    },
  };
}

export function watchArchive(
  problems: Problems,
  { interval }: NodeArchive,
  replica: Replica,
  now: () => number,
): void {
  const status = (): ArchiveStatus | null => replica.archiveStatus(now());
  problems.watch('ARCHIVE_LAGS', () => {
    const { lag = 0, gap, failure } = status() ?? {};
    if (gap || lag < LAGGING_INTERVALS * interval) return null;
    return `The archive of the log lags behind the cluster. Commands still work. ${causeOf(failure)}`;
  });
  problems.watch('ARCHIVE_GAP', () => {
    const { gap, failure } = status() ?? {};
    if (!gap) return null;
    return `This member could not archive the entries from ${gap.from} on, and no longer tries, so the archive has a gap. Once the object store works again, a new backup ends the gap. ${causeOf(failure)}`;
  });
}

const causeOf = (failure = ''): string =>
  failure === ''
    ? 'Check that the object store answers quickly, and that every member has --archive.'
    : `The last request failed: ${failure}.`;
