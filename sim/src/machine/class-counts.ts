/** The names under which a run counts what its class has done. */
export const CLASS_COUNTS = {
  oneChunk: 'a snapshot of the class without a second chunk',
  /** A snapshot that wrongly reads the live state gets such a chunk from new rows. */
  lateChunk: 'a snapshot of the class whose last chunk is its second, and followed a command',
  moreChunks: 'a snapshot of the class with a second chunk',
  interrupted: 'an interrupted restore of the class',
} as const;
