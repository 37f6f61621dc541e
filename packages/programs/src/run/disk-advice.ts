/** Explains how disk faults may have caused a program to crash. */
import type { LossCause } from '../kernel/activity.ts';
import type { Host } from './host.ts';

const MAX_LOSSES = 3;

export const LOSS_CAUSES: Readonly<Record<LossCause, string>> = {
  'unsynced file': 'the file was not synced',
  'unsynced folder': 'its folder was not synced',
  'unsynced file and folder': 'the file and its folder were not synced',
  'failed fsync': 'an fsync had failed, and its bytes were not written again',
};
const REWRITE =
  'After a failed fsync, reads still return the data, but no later fsync writes it to disk. At each start, rewrite the data that you have read, and sync it';

export function diskErrorAdvice(host: Host, thrown: unknown): string {
  const { code } = Object(thrown) as NodeJS.ErrnoException;
  if (host.diskFaults === 'none' || (code !== 'EIO' && code !== 'ENOSPC')) return '';
  const other = host.driven === null ? 'fail the operation' : 'pass PersistFailed to step()';
  return `\nThe simulator has injected this disk error. Catch it, then ${other}, or call process.exit(1) to be restarted.`;
}

export function describeLosses({ files }: Host): string {
  const losses = [...files.losses].slice(-MAX_LOSSES);
  const lines = losses.map(
    ([path, cause]) => `\nA power loss has undone changes of ${path}: ${LOSS_CAUSES[cause]}.`,
  );
  return (
    lines.join('') + (losses.some(([, cause]) => cause === 'failed fsync') ? ` ${REWRITE}.` : '')
  );
}

/** Replaces the usual advice to call fsync, because this program did call it, and it failed. */
export function failedSyncAdvice({ files: { lostByFailedSync: path } }: Host): string | undefined {
  if (path === null) return undefined;
  return `An fsync of ${path} had failed, and its unwritten data was lost in a power loss. ${REWRITE}`;
}
