/**
 * A backup for the program that runs this member (clients/backup-stream.ts sends one to a client).
 * The state is frozen at an index, then read in chunks at the reader's pace. The frozen state is
 * released however reading ends.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { BackupHeader, Capture } from '../../../replica/src/index.ts';

export type LocalBackup =
  | {
      readonly ok: true;
      readonly about: BackupHeader;
      /** Can be read once. Throws the errors of the state machine. */
      readonly chunks: AsyncIterable<Uint8Array>;
      /** @internal Whether the rows do not match `about.stateDigest`, once all chunks are read. */
      isCorrupt(): boolean;
      /**
       * Ends the backup. Until then, or until the end of `chunks`, the state machine keeps the
       * frozen state. Further calls have no effect.
       */
      close(): void;
    }
  | { readonly ok: false; readonly code: string; readonly sentence: string };

export function localBackup(
  from: Pick<BackupHeader, 'clusterId' | 'member' | 'version' | 'machineIdentity'>,
  capture: Capture,
  onEnd: () => void,
): LocalBackup {
  let isOpen = true;
  const close = (): void => {
    if (!isOpen) return;
    isOpen = false;
    capture.release();
    onEnd();
  };

  async function* chunks(): AsyncGenerator<Uint8Array, void> {
    try {
      while (isOpen) {
        const chunk = capture.next();
        if (chunk === null) return;
        if (chunk === undefined) {
          await new Promise<void>((resolve) => capture.more(resolve));
          continue;
        }
        yield chunk;
        // Yields to the member's other work, however fast the reader is.
        await nextTurn();
      }
      throw new Error('the backup was closed before it was complete');
    } finally {
      close();
    }
  }

  return {
    ok: true,
    about: { ...from, ...capture.about },
    chunks: chunks(),
    isCorrupt: () => capture.isCorrupt,
    close,
  };
}
