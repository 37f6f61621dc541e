/**
 * The limits of tables that a seed may draw, each with its values, the least valid one first.
 * packages/machine/src/tables/rows/tuning.ts explains them.
 */
export const TABLE_LIMITS = {
  leafBytes: [48, 128, 300],
  inlineBytes: [0, 16, 48],
  branchChildren: [5, 8],
  changedPages: [1, 4, 16],
  cacheBytes: [1, 8_000, 30_000],
  snapshotChunkBytes: [1, 200, 2_000],
  overlayGaps: [1, 2],
  pendingBytes: [1, 1_000, 4_000],
  entryWrites: [1, 5, 20],
  entryReads: [1, 5, 20],
  timerWork: [1, 30, 100],
  jobWork: [1, 10, 50],
  migratedRows: [1, 2, 3, 5],
  expiredKeys: [1, 2, 5],
  checkedRows: [1, 2, 5],
  sampledRows: [1, 2, 5],
  sampledWrites: [1, 5],
  spareKeys: [2, 8],
  liveReads: [1, 3, 8],
  allLiveReads: [1, 4, 20],
  fewLiveReads: [1, 2],
  liveWork: [1, 2, 30],
} as const;

export type TableLimits = { readonly [Name in keyof typeof TABLE_LIMITS]?: number };
