/** Runs one case on a new cluster, and prints the result as JSON. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { proxies } from '../links/networks.ts';
import { FOUNDERS, leaderOf } from '../links/system.ts';
import { CASES } from './cases.ts';
import { type Call, Load } from './load.ts';
import { type Order, siteOf, systemOf } from './order.ts';

export interface Share {
  readonly calls: number;
  readonly succeeded: number;
}

export interface Result {
  /** The calls that began during the fault. */
  readonly small: Share;
  readonly large: Share;
  /**
   * The ms until service was normal again. If `isNormal` is false, the ms until the run gave up.
   */
  readonly recovery: number;
  readonly isNormal: boolean;
  readonly terms: number;
}

/** Times are in ms. */
const TIMEOUT = 5000;
const SMALL_PER_SECOND = 20;
/**
 * Service counts as normal after a period of `NORMAL.for` ms in which every small call succeeded
 * within `NORMAL.within` ms.
 */
const NORMAL = { within: 500, for: 3000 };
/** `MAX_START` limits each setup step. `MAX_RUN` limits the fault plus the recovery. */
const MAX_START = 60_000;
const MAX_RUN = 45_000;

const order = JSON.parse(process.argv[2]!) as Order;
const { lasts, isOverload, megabits, values, prepare, begin } = CASES[order.name]!;
const system = systemOf(order);
const [small, large] = [new Load(), new Load()];

async function until(deadline: number, isMet: () => boolean | Promise<boolean>): Promise<boolean> {
  for (; performance.now() < deadline; await sleep(100)) if (await isMet()) return true;
  return false;
}

/** Returns the start time of the last slow or failed small call, or `from` if that is later. */
function lastSlowCall(from: number): number {
  const isSlow = ({ began, ended, isOk }: Call): boolean =>
    (ended ?? performance.now()) - began > NORMAL.within || (ended !== null && !isOk);
  return Math.max(from, small.calls.findLast(isSlow)?.began ?? from);
}

const isNormalSince = (from: number): boolean =>
  performance.now() - lastSlowCall(from) > NORMAL.for + NORMAL.within;

async function highestTerm(): Promise<number> {
  const all = await Promise.all(FOUNDERS.map((id) => system.progress(id)));
  return Math.max(...all.map((one) => one?.term ?? 0));
}

// The members are killed when this process exits.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
const network =
  megabits === undefined
    ? null
    : await proxies({ megabits, roundTrip: 2, bufferBytes: 64 * 1024 }, siteOf(order));
if (network !== null) for (const id of FOUNDERS) network.uplinks[id]!.megabits = megabits!;
const members = new Map(FOUNDERS.map((id) => [id, system.process(id).start()]));
process.on('exit', () => {
  for (const [id, { output }] of members)
    writeFileSync(path.join(order.folder, `n${id}.log`), output);
});
if (!(await until(performance.now() + MAX_START, async () => (await leaderOf(system)) !== null)))
  throw new Error('the members have elected no leader');

const [user, writer] = [await system.caller(), await system.caller()];
await prepare?.(writer);
void small.run(SMALL_PER_SECOND, (count) =>
  count % 2 === 0 ? user.get('small', TIMEOUT) : user.put('small', randomBytes(100), TIMEOUT),
);
if (values !== undefined) {
  const value = randomBytes(values.bytes);
  void large.run(values.perSecond, (count) => writer.put(`large/${count % 50}`, value, TIMEOUT));
}
const started = performance.now();
const isWarm = await until(started + MAX_START, () => isNormalSince(started));
const [leader, term] = [await leaderOf(system), await highestTerm()];
if (!isWarm || leader === null) throw new Error('service is not normal even without a fault');

const began = performance.now();
const pid = members.get(leader)!.child!.pid!;
const end = begin({ order, pid, uplink: network?.uplinks[leader], load: large });
await sleep(lasts * order.scale);
const ended = performance.now();
await end();

const during = (load: Load): Call[] => load.between(began, ended);
await until(Infinity, () => [small, large].flatMap(during).every((call) => call.ended !== null));
const giveUpAt = ended + MAX_RUN - lasts;
const isNormal = await until(giveUpAt, () => isNormalSince(ended));
const from = isOverload ? ended : began;
const shareOf = (calls: readonly Call[]): Share => ({
  calls: calls.length,
  succeeded: calls.filter(({ isOk }) => isOk).length,
});
const result: Result = {
  small: shareOf(during(small)),
  large: shareOf(during(large)),
  recovery: lastSlowCall(from) - from,
  isNormal,
  terms: (await highestTerm()) - term,
};
await Promise.all([...members.values()].map((member) => member.end('SIGKILL')));
process.stdout.write(`${JSON.stringify(result)}\n`, () => process.exit());
