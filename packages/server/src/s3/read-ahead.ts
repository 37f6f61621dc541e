/**
 * Reads ahead in a backup stream while a part is being uploaded to S3. A member aborts a backup
 * that is not read for 10 s, but uploading one part may take minutes. This module reads ahead more
 * slowly than the slowest supported link can upload.
 */
import { MAX_PART_BYTES } from './parts.ts';

const BYTES_PER_MS = 56;
const MAX_PAUSE_MS = 5000;

export async function* readAhead(
  source: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void> {
  const chunks = source[Symbol.asyncIterator]();
  const ahead: Promise<IteratorResult<Uint8Array>>[] = [];
  let aheadBytes = 0;
  let timer: NodeJS.Timeout | undefined;
  let isOver = false;

  const read = (): void => {
    clearTimeout(timer);
    const next = chunks.next();
    ahead.push(next);
    const readLater = ({ done, value }: IteratorResult<Uint8Array>): void => {
      if (done || isOver) return;
      aheadBytes += value.length;
      const pause = Math.min(value.length / BYTES_PER_MS, MAX_PAUSE_MS);
      if (aheadBytes < MAX_PART_BYTES) timer = setTimeout(read, pause);
    };
    // Ignore a read error here. The caller gets it when it awaits this chunk.
    next.then(readLater, () => {});
  };

  try {
    for (;;) {
      if (ahead.length === 0) read();
      const { done, value } = await ahead.shift()!;
      if (done) return;
      aheadBytes -= value.length;
      yield value;
    }
  } finally {
    isOver = true;
    clearTimeout(timer);
    await chunks.return?.();
  }
}
