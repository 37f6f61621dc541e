/**
 * Mutations that no cluster can observe, by id or for a whole file, each with the reason. All other
 * survivors count as alive. Before adding one, look for its line in `planted/`: a hand-written bug
 * may show its effect.
 */
export const HARMLESS: Readonly<Record<string, string>> = {
  'packages/core/src/digest.ts': 'Members compare no digests of the core: `explore` does.',
  'packages/replica/src/clients/invalid-change.ts': 'Its messages are for people.',
  a48289d560: 'Only a sentence of the status changes, which is for people.',
  '8a3c24454c': 'Only a sentence of the status changes, which is for people.',
  bdf03eb30c: 'Members compare no digests of the core.',
  '109744a67d': 'Nothing is copied from a piece that ends before the part.',
  f2bb691d40:
    'A member that is heard for the first time, and each change of the configuration, have the same effect.',
  fd85de0e84: 'Of successors that are equal, any will do.',
  '6ea9c23400': 'Answered proposals leave the list earlier.',
  '7756288a3b': 'Members send chunks with their bytes, and transports drop damaged frames.',
  '70333adac1':
    'LevelDB is told of one deleted record less, and frees its space whenever it merges the records beside it.',
  e14d184039: 'A sentence for people names another place.',
  c9752f891f: 'Frames are the same, whether they are encoded once or for each follower.',
  '0990cf30c5': 'Stores return no more bytes than asked for.',
  ed726833be: 'A quorum is counted over the voters, so a vote that is listed twice counts once.',
  '703eafa1a8':
    'Reads get an index only after the first commit of the term, so at that commit none has one.',
  '48ab5b56f6': 'Members compare no digests of the core.',
  f4c3b631e5: 'A joint configuration always has outgoing voters, so the default is never used.',
  '5e7ff0a9aa':
    'A first term that begins at the base is that of the base, so all lookups give the same answers, also when a truncation leaves it empty.',
  'f996495bd4-3': 'The only caller sends chunks at once, which sets the same flag.',
  '97f6f7dcfd': 'An equal round is replaced by itself.',
  baa7119876: 'The function tests again whether the removal is committed.',
  '73b24d8640': 'The only caller has returned before if a snapshot is being taken.',
  c76658bae4: 'A sentence for people has another beginning.',
  da2a5e8273:
    'Any start that differs from the share begins the loop, and a share of 1 has returned before.',
  '4c24177449': 'An array grows when its places are set.',
  '33b22b8b1a': 'Only a hash with 32 leading zeros gets here: one element in four billion.',
  babd627ce3: 'No register reaches either rank before 10^14 elements.',
  '9b45ced00f': 'A sentence for people names an empty range too.',
  '2ad36a5990': 'The queue is copied more often, with the same contents.',
  b06502ff49: 'Aborted calls are swept sooner.',
  e81b7e35f4: 'Every client begins with the first address instead of a random one.',
  '91376aa097': 'A client without calls wakes up once for nothing.',
  cdddfc238d: 'A sentence for people leaves out that a member is silent.',
  fb4fbb5716: 'Members never step a copy of their core: `explore` does.',
  '9b16166bda': 'The wire refuses negative offsets.',
  '3222e2c236':
    'The correction is 0 unless a register has the highest rank (2^-50 for each element), and even then changes only counts from about 10^10 on.',
  '3c9d1be6c2':
    'Sessions with one deadline end with the same entry; their order shows only to a tracer and among the deletions of one atomic batch.',
  '0350ae7801': 'A record with another length fails its checksum, and is damaged too.',
  '25ab07ac61':
    'Followers that get one array of entries get them at one index, and messages without entries are not shared.',
};

export const isHarmless = ({ id, file }: { readonly id: string; readonly file: string }): boolean =>
  id in HARMLESS || file in HARMLESS;
