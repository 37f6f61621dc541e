/** The key-value store through the native client and the HTTP, WebSocket and JSON ports, beside etcd. */
import { etcdVersion } from '../node/contestants.ts';
import { storeCommands } from './commands.ts';
import {
  closedLoop,
  drawing,
  drawText,
  type Feature,
  fill,
  type Group,
  keyOf,
  onBothSides,
  type Round,
  type Settings,
  type Size,
  scaled,
} from './feature.ts';
import { startOurs } from './our-cluster.ts';
import {
  openEtcdGateway,
  openRaftnode,
  openUringHttp,
  openUringSocket,
  type PortClient,
} from './ports.ts';
import { ourStores, type Store, type StoreCluster, startEtcd } from './stores.ts';

const KEYS = 50_000;
const VALUE_BYTES = 100;
const LARGE_VALUE_BYTES = 100_000;
const PAGE = 100;
const MANY_CALLERS = 64;

/** One system, with the connections that the current feature has opened. */
class Side {
  keys = 0;
  readonly cluster: StoreCluster;
  readonly store: Store;
  #opened: Pick<Store, 'close'>[] = [];
  #added = 0;

  constructor(cluster: StoreCluster, store: Store) {
    this.cluster = cluster;
    this.store = store;
  }

  cpuSeconds = (): number => this.cluster.cpuSeconds();
  otherWork = (): Promise<unknown> => this.store.put(`other${this.#added++}`, 'work');

  /** Closes the connections of the previous feature, whose watches would otherwise go on. */
  async open<Client extends PortClient>(count: number, open: () => Promise<Client>) {
    await Promise.all(this.#opened.map((one) => one.close()));
    const clients = await Promise.all(Array.from({ length: count }, open));
    this.#opened = clients;
    return clients;
  }

  async stop(): Promise<void> {
    await Promise.all([this.store, ...this.#opened].map((one) => one.close()));
    await this.cluster.stop();
  }
}

const sideOf = async (cluster: StoreCluster): Promise<Side> =>
  new Side(cluster, await cluster.open());

export async function keyValueGroup(settings: Settings): Promise<Group> {
  const cluster = await startOurs(settings, ['uring', 'raftnode']);
  const ours = await sideOf(ourStores(cluster));
  const peer = etcdVersion() === null ? null : await sideOf(await startEtcd(settings));
  const value = drawText(settings, VALUE_BYTES);

  async function grow(side: Side, size: Size): Promise<void> {
    const keys = size * Math.max(2 * PAGE, scaled(settings, KEYS));
    await fill(side.keys, keys, (numbers) => side.store.putMany(numbers.map(keyOf), value));
    side.keys = Math.max(side.keys, keys);
  }

  const feature = (
    name: string,
    grows: string,
    prepare: (side: Side, size: Size) => Promise<Round>,
    isProportional = false,
  ): Feature => ({
    name,
    grows,
    isProportional,
    prepare: (size) =>
      onBothSides(ours, peer, (side) => grow(side, size).then(() => prepare(side, size))),
  });

  /** Each caller has its own connection. `draw` gives the number of a key that a page of keys follows. */
  const ofKeys = <Client extends PortClient>(
    name: string,
    callers: number,
    open: (side: Side) => Promise<Client>,
    call: (client: Client, draw: () => number) => Promise<unknown>,
  ): Feature =>
    feature(`${name}, ${callers === 1 ? 'alone' : `${callers} clients`}`, 'keys', async (side) => {
      const clients = await side.open(callers, () => open(side));
      const draw = drawing(settings, name);
      const drawKey = (): number => draw(side.keys - PAGE);
      return closedLoop(settings, side, callers, (caller) => call(clients[caller]!, drawKey));
    });

  const native = (side: Side): Promise<Store> => side.cluster.open();
  const ports: Record<string, (side: Side) => Promise<PortClient>> = {
    native,
    HTTP: (side) =>
      side === ours
        ? openUringHttp(cluster.portOf('uring'))
        : openEtcdGateway(side.cluster.leader.client),
    WebSocket: (side) => (side === ours ? openUringSocket(cluster.portOf('uring')) : native(side)),
    JSON: (side) => (side === ours ? openRaftnode(cluster.portOf('raftnode')) : native(side)),
  };

  const largeValues = (verb: 'put' | 'get'): Feature =>
    feature(
      `native: ${verb} of a large value`,
      'bytes',
      async (side, size) => {
        const large = drawText(settings, size * scaled(settings, LARGE_VALUE_BYTES));
        await side.store.put('large', large);
        return closedLoop(settings, side, 1, () => side.store[verb]('large', large));
      },
      true,
    );

  async function watchers(side: Side, size: Size): Promise<Round> {
    const clients = await side.open(10 * size, () => native(side));
    let missing = 0;
    let onAllSeen = (): void => {};
    const onChange = (): void => void (--missing === 0 && onAllSeen());
    await Promise.all(clients.map((client) => client.watch('watched', onChange)));
    return closedLoop(settings, side, 1, () => {
      missing = clients.length;
      const allSeen = new Promise<void>((resolve) => {
        onAllSeen = resolve;
      });
      return Promise.all([side.store.put('watched', value), allSeen]);
    });
  }

  async function lockWaiters(side: Side, size: Size): Promise<Round> {
    const clients = await side.open(10 * size, () => native(side));
    return closedLoop(settings, side, clients.length, (at) => clients[at]!.lockAndRelease('lock'));
  }

  const keysOf = (count: number, draw: () => number): string[] => [
    ...new Set(Array.from({ length: count }, () => keyOf(draw()))),
  ];
  const features = [
    ...Object.entries(ports).flatMap(([port, open]) =>
      // Many callers come first, since they make V8 optimise the code sooner.
      [MANY_CALLERS, 1].flatMap((callers) => [
        ofKeys(`${port}: put`, callers, open, (client, draw) => client.put(keyOf(draw()), value)),
        ofKeys(`${port}: get`, callers, open, (client, draw) => client.get(keyOf(draw()))),
      ]),
    ),
    ofKeys('native: getMany', 1, native, (store, draw) => store.getMany(keysOf(PAGE, draw))),
    ofKeys('native: transact', MANY_CALLERS, native, (store, draw) =>
      store.transact('absent', keysOf(2, draw), value),
    ),
    ofKeys('native: put with a ttl', MANY_CALLERS, native, (store, draw) =>
      store.putWithTtl(`expiring${draw()}`, value, 2),
    ),
    ofKeys('native: scan while keys come and go', 1, native, async (store, draw) => {
      const first = draw();
      await store.put(`${keyOf(first)}+`, value);
      await store.scan(keyOf(first), keyOf(first + PAGE), PAGE);
      await store.delete(`${keyOf(first)}+`);
    }),
    feature('native: a watched put', 'watchers', watchers, true),
    feature('native: lock and release', 'waiters', lockWaiters),
    largeValues('put'),
    largeValues('get'),
    ...Object.entries(storeCommands(settings, ours.cluster)).map(([name, roundOf]) =>
      feature(`command: ${name}`, 'keys', async (side) => roundOf(side.cluster), true),
    ),
  ];
  const stop = async (): Promise<void> => void (await Promise.all([ours.stop(), peer?.stop()]));
  return { peer: peer && 'etcd', features, stop };
}
