import type { StoreEvents } from '../../../packages/store/src/index.ts';

/** Returns a plain object that passes every event on, so that an audit can replace some of them. */
export const forwardedTo = (host: StoreEvents): StoreEvents => ({
  durable: (seq) => host.durable(seq),
  persisted: (seq) => host.persisted(seq),
  persistFailed: (seq, code) => host.persistFailed(seq, code),
  snapshotWritten: (id, offset) => host.snapshotWritten(id, offset),
  snapshotSealed: (id) => host.snapshotSealed(id),
  snapshotRead: (id, offset, bytes) => host.snapshotRead(id, offset, bytes),
  snapshotFailed: (id, code) => host.snapshotFailed(id, code),
  entriesRead: (from, entries) => host.entriesRead?.(from, entries),
  rowsRead: (token, rows, isLast) => host.rowsRead?.(token, rows, isLast),
  rowsWritten: (token) => host.rowsWritten?.(token),
  rowsFailed: (token, code) => host.rowsFailed?.(token, code),
  bootstrapWritten: () => host.bootstrapWritten(),
  bootstrapFailed: (code) => host.bootstrapFailed(code),
});
