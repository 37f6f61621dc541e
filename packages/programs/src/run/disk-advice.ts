/** What the disk has to do with a program's end. Each text is empty, or begins with a new line. */
import type { Host } from './host.ts';

const MAX_LOSSES = 3;

export function diskErrorAdvice(host: Host, thrown: unknown): string {
  const { code } = Object(thrown) as NodeJS.ErrnoException;
  if (host.diskFaults === 'none' || (code !== 'EIO' && code !== 'ENOSPC')) return '';
  const other = host.driven === null ? 'fail the operation' : 'step PersistFailed';
  return `\nThe simulator has injected this disk error. Catch it, then ${other}, or call process.exit(1) to be restarted.`;
}

export function describeLosses({ files }: Host): string {
  return [...files.losses]
    .slice(-MAX_LOSSES)
    .map(
      ([path, unsynced]) =>
        `\nA power loss has undone changes of ${path}: ${unsynced} was not synced.`,
    )
    .join('');
}
