/** The bank's tables through the native client and HTTP, beside PostgreSQL's prepared statements. */
import assert from 'node:assert/strict';
import path from 'node:path';
import { connect } from 'seedraft/client';
import bank from '../tables/bank.ts';
import { type BankClient, CALLERS, MACHINE, openAccounts } from '../tables/members.ts';
import { hasPostgres, startPostgres } from '../tables/postgres.ts';
import { closedLoop, drawing, type Feature, type Group, type Settings, scaled } from './feature.ts';
import { PATIENT, startOurs } from './our-cluster.ts';
import { openHttp } from './ports.ts';

const ACCOUNTS = 10_000;
const CUSTOMERS = 3000;
const LIVE_QUERIES = 100;

/** The bank behind one interface. A caller's number selects its connection. */
interface Bank {
  transfer(caller: number, accounts: { from: number; to: number }): Promise<unknown>;
  balance(caller: number, account: number): Promise<unknown>;
  page(caller: number, from: number): Promise<unknown>;
  nestedPage(caller: number, from: number): Promise<unknown>;
}

export async function tablesGroup(settings: Settings): Promise<Group> {
  const cluster = await startOurs(settings, ['http'], ['--machine', MACHINE, '--lease-reads']);
  const open = (): Promise<BankClient> =>
    connect({ endpoints: [cluster.leader.client], machine: bank, timeouts: PATIENT });
  const clients = await Promise.all(Array.from({ length: CALLERS }, open));
  const pages = clients.map(() => openHttp(cluster.portOf('http')));
  const postgres = hasPostgres() ? await startPostgres(path.join(settings.folder, 'pg'), 0) : null;

  const nativeIn = (mode: 'linearizable' | 'lease'): Bank => ({
    transfer: (caller, accounts) => clients[caller]!.commands.transfer(accounts),
    balance: async (caller, account) =>
      assert.ok(await clients[caller]!.queries.balance(account, { mode })),
    page: (caller, from) => clients[caller]!.queries.page(from, { mode }),
    nestedPage: (caller, from) => clients[caller]!.queries.nestedPage(from, { mode }),
  });
  const [native, leased] = [nativeIn('linearizable'), nativeIn('lease')];
  const overHttp: Bank = {
    transfer: (caller, accounts) => pages[caller]!.ask('/commands/transfer', accounts),
    balance: (caller, account) => pages[caller]!.ask('/queries/balance', account),
    page: (caller, from) => pages[caller]!.ask('/queries/page', from),
    nestedPage: (caller, from) => pages[caller]!.ask('/queries/nestedPage', from),
  };
  const ofPeer: Bank | null = postgres && { ...postgres, transfer: postgres.statement };

  let [accounts, customers] = [0, 0];
  async function grow(size: number): Promise<void> {
    const wanted = 2 * size * scaled(settings, ACCOUNTS / 2);
    await openAccounts(clients[0]!, accounts, wanted);
    await postgres?.openAccounts(accounts, wanted);
    accounts = wanted;
    const count = scaled(settings, CUSTOMERS);
    for (; customers < size * count; customers += count) {
      await clients[0]!.commands.enrol({ from: customers, count });
      await postgres?.enrol(customers, customers + count);
    }
  }

  type Draw = (below: number) => number;
  type Call = (bank: Bank, caller: number, draw: Draw) => Promise<unknown>;
  // The payer is in the upper half and the payee in the lower, so PostgreSQL meets no deadlock.
  const transfer: Call = (one, caller, draw) =>
    one.transfer(caller, { from: accounts / 2 + draw(accounts / 2), to: draw(accounts / 2) });
  const query: Call = (one, caller, draw) => one.balance(caller, draw(accounts));
  const firstPages: Call = (one, caller, draw) => one.page(caller, draw(scaled(settings, 1000)));
  const nestedPages: Call = (one, caller, draw) =>
    one.nestedPage(caller, draw(scaled(settings, 1000)));

  function roundOf(one: Bank, callers: number, call: Call) {
    const draw = drawing(settings, 'accounts');
    const { cpuSeconds } = one === ofPeer ? postgres! : cluster;
    const otherWork = () => transfer(one, CALLERS - 1, draw);
    return closedLoop(settings, { cpuSeconds, otherWork }, callers, (at) => call(one, at, draw));
  }

  // The last connection is that of the other work.
  const many = CALLERS - 1;
  const feature = (name: string, ours: Bank, callers: number, call: Call): Feature => ({
    name: `${name}, ${callers === 1 ? 'alone' : `${callers} clients`}`,
    grows: 'rows',
    async prepare(size) {
      await grow(size);
      return { ours: roundOf(ours, callers, call), peer: ofPeer && roundOf(ofPeer, callers, call) };
    },
  });

  /** It comes last at each size, and its queries end with their round. */
  const underLiveQueries: Feature = {
    name: 'tables: transfer beside live queries',
    grows: 'rows and live queries',
    async prepare(size) {
      await grow(size);
      const transfers = roundOf(native, many, transfer);
      async function ours(): Promise<number> {
        const client = await open();
        const count = size * scaled(settings, LIVE_QUERIES);
        await Promise.all(Array.from({ length: count }, (_, id) => client.live.balance(id).next()));
        return transfers().finally(() => client.close());
      }
      return { ours, peer: null };
    },
  };

  const features = [
    ...Object.entries({ tables: native, 'tables over HTTP': overHttp }).flatMap(([port, ours]) => [
      ...[many, 1].flatMap((callers) => [
        feature(`${port}: transfer`, ours, callers, transfer),
        feature(`${port}: query`, ours, callers, query),
      ]),
      feature(`${port}: sum of 2,000 rows`, ours, 1, firstPages),
    ]),
    feature('tables: sum of 2,000 nested rows', native, 1, nestedPages),
    // As in PostgreSQL, these reads ask no replica.
    ...[many, 1].map((callers) => feature('tables, lease: query', leased, callers, query)),
    feature('tables, lease: sum of 2,000 rows', leased, 1, firstPages),
    feature('tables, lease: sum of 2,000 nested rows', leased, 1, nestedPages),
    underLiveQueries,
  ];
  async function stop(): Promise<void> {
    await Promise.all([...clients, ...pages].map((one) => one.close()));
    await Promise.all([cluster.stop(), postgres?.stop()]);
  }
  return { peer: postgres && 'PostgreSQL', features, stop };
}
