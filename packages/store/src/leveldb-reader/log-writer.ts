/** Writes the records of a write-ahead log as LevelDB does. */
import type { Batch } from '../format/engine.ts';
import { bytesOfKey } from '../format/keys.ts';
import type { ByteWriter } from './byte-writer.ts';
import {
  FIRST,
  FULL,
  fragmentChecksum,
  LAST,
  LOG_BLOCK_BYTES,
  LOG_HEADER_BYTES,
  MIDDLE,
} from './log-format.ts';
import { TYPE_DELETION, TYPE_VALUE } from './write-batch.ts';

/** Adds a framed record to a writer whose bytes will be appended at `offset` of a log. */
export function writeFrames(writer: ByteWriter, record: Uint8Array, offset: number): ByteWriter {
  let from = 0;
  let isFirst = true;
  do {
    let left = LOG_BLOCK_BYTES - ((offset + writer.length) % LOG_BLOCK_BYTES);
    if (left < LOG_HEADER_BYTES) {
      writer.zeros(left);
      left = LOG_BLOCK_BYTES;
    }
    const length = Math.min(record.length - from, left - LOG_HEADER_BYTES);
    const to = from + length;
    const isLast = to === record.length;
    const type = isFirst ? (isLast ? FULL : FIRST) : isLast ? LAST : MIDDLE;
    writer.fixed32(fragmentChecksum(type, record, from, to));
    writer.fixed16(length).byte(type).raw(record, from, to);
    from = to;
    isFirst = false;
  } while (from < record.length);
  return writer;
}

export function writeBatch(
  writer: ByteWriter,
  batch: Batch,
  firstSequence: number,
  encodeKey: (key: string) => Uint8Array = bytesOfKey,
): ByteWriter {
  writer.fixed64(firstSequence).fixed32(batch.deletes.length + batch.puts.length);
  for (const key of batch.deletes) writer.byte(TYPE_DELETION).key(key, encodeKey);
  for (const { key, value } of batch.puts)
    writer.byte(TYPE_VALUE).key(key, encodeKey).prefixed(value);
  return writer;
}
