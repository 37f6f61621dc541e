/** The names under which a run counts what its class has done. */
export const CLASS_COUNTS = {
  oneChunk: 'a snapshot of the class without a second chunk',
  moreChunks: 'a snapshot of the class with a second chunk',
  interrupted: 'an interrupted restore of the class',
} as const;
