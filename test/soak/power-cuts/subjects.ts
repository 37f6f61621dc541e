/** The things that store data, behind one interface, in this build or in that of a release. */
import { importReleased } from '../../released/build.ts';

export interface Subject {
  /** Resolves when the write is acknowledged. Null deletes the key. */
  write(key: string, value: string | null): Promise<unknown>;
  read(key: string): Promise<string | null>;
  close(): Promise<void>;
}

export const SUBJECTS = ['log', 'rows', 'records'] as const;
export type SubjectName = (typeof SUBJECTS)[number];

export interface Place {
  readonly subject: SubjectName;
  /** The folder of the build. */
  readonly build: string;
  readonly data: string;
  readonly address: string;
}

export const KEYS = Array.from({ length: 24 }, (_, at) => `key-${at}`);

/** The value of a version. A store of records gets larger ones, since its buffer has a fixed size. */
export function valueOfVersion(subject: SubjectName, version: number): string | null {
  if (version % 7 === 0) return null;
  const lengths = subject === 'records' ? [20, 900, 9000, 300_000] : [20, 200, 900, 900, 9000];
  return `${version}:`.padEnd(lengths[version % lengths.length]!, String(version));
}

/** With such small sizes, LevelDB writes and merges tables, and the log cannot replace lost rows. */
const SMALL_SIZES = {
  snapshot: { keep: 2, everyEntries: 12 },
  thresholds: {
    logDatabase: { writeBufferSize: 65_536 },
    rowsDatabase: { writeBufferSize: 65_536 },
    valueLogFileBytes: 30_000,
  },
};

export function openSubject(place: Place, onWarning: (sentence: string) => void): Promise<Subject> {
  return place.subject === 'records' ? openRecords(place) : openLoneMember(place, onWarning);
}

async function openLoneMember(
  { subject, build, data, address }: Place,
  onWarning: (sentence: string) => void,
): Promise<Subject> {
  const load = (module: string) => importReleased(build, `packages/${module}.js`);
  const { startMember } = await load('server/dist/start-member');
  const { NodeHandle } = await load('server/dist/node-handle');
  const { Credentials, parseAddress } = await load('node/dist/index');
  const members = [{ id: 1, name: 'n1', peerAddress: address, clientAddress: '' }];
  // `createNode` would do the same, but takes no thresholds.
  const member = await startMember({
    directory: data,
    peerListen: parseAddress(address),
    clientListen: null,
    start: { how: 'bootstrap', clusterId: 'power-cuts', id: 1, members },
    credentials: new Credentials(),
    state: subject === 'rows' ? 'disk' : 'memory',
    ...SMALL_SIZES,
    log: ({ level, sentence }: { level: string; sentence: string }) => {
      if (level === 'warn' || level === 'error') onWarning(sentence);
    },
  });
  if (!member.ok) throw new Error(member.sentence);
  const node = new NodeHandle(member.node, member.machine, member.apis, () => ({}));
  return {
    async write(key, value) {
      const command = value === null ? ['delete', 'default', key] : ['put', 'default', key, value];
      const result = await node.propose(command);
      if (result.status === 'refused') throw new Error(result.reason);
    },
    read: async (key) => (await node.query(['get', 'default', key])).item?.value ?? null,
    close: () => node.stop(),
  };
}

async function openRecords({ build, data }: Place): Promise<Subject> {
  const level = await importReleased(build, 'packages/store/dist/level/index.js');
  const { outcome, sentence, store, records } = await level.openRecords(data, true);
  if (outcome !== 'open') throw new Error(sentence);
  return {
    write: (key, value) => store.write([[key, value === null ? null : Buffer.from(value)]]),
    read: async (key) => (records.has(key) ? `${Buffer.from(records.get(key))}` : null),
    close: () => store.close(),
  };
}
