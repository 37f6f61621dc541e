/** Rows on disk that belong to no member, for a replay whose state does not fit into memory. */
import type { RowStore } from '../../../replica/src/index.ts';
import { MemberRows, type RowEvents } from '../rows/rows.ts';
import { DurableFiles } from './files.ts';
import { openRows } from './level-rows.ts';

export interface ScratchRows {
  readonly store: RowStore;
  close(): Promise<void>;
}

/** The directory must hold no rows yet. A damaged row fails the read that needs it. */
export async function openScratchRows(directory: string, events: RowEvents): Promise<ScratchRows> {
  const engine = await openRows(new DurableFiles(), directory, () => {});
  return { store: new MemberRows(engine, events, ''), close: () => engine.close() };
}
