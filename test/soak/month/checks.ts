/** Compares what members answer with the model. Each function throws for a wrong value. */
import type { Member } from '../../tools/members/processes.ts';
import { CLOCK, KEYS, type Model } from './model.ts';
import type { Store, StoreClient } from './stores.ts';

const KEYS_PER_READ = 100;

export const PAGES: readonly (readonly string[])[] = Array.from(
  { length: KEYS.length / KEYS_PER_READ },
  (_, page) => KEYS.slice(page * KEYS_PER_READ, (page + 1) * KEYS_PER_READ),
);

export class WrongValue extends Error {}
class Refusal extends Error {}

function compare(where: string, key: string, found: string | null, expected: string | null): void {
  if (found === expected) return;
  const show = (value: string | null): string => (value ? `"${value.slice(0, 40)}…"` : 'absent');
  throw new WrongValue(
    `wrong value: ${where}, ${key} is ${show(found)} instead of ${show(expected)}`,
  );
}

/**
 * Reads these keys from the member's own state. Returns how many it has compared: the model has
 * forgotten those that were overwritten since that state, and a member that loads a snapshot
 * refuses.
 */
export async function checkPointReads(
  member: Member,
  keys: readonly string[],
  store: Store,
  model: Model,
): Promise<number> {
  const send = async (query: unknown): Promise<unknown> => {
    const reply = await member.query(query);
    if (reply.type !== 'Ok') throw new Refusal();
    return reply.value;
  };
  const read = await store.read([CLOCK, ...keys], send).catch((error: unknown) => {
    if (!(error instanceof Refusal)) throw error;
  });
  if (read === undefined) return 0;

  const [clock, ...values] = read;
  let compared = 0;
  for (const [at, key] of keys.entries()) {
    const expected = model.expected(key, Number(clock));
    if (expected === undefined) continue;
    compare(`on member ${member.id} after write ${clock}`, key, values[at]!, expected);
    compared += 1;
  }
  return compared;
}

/** Scans the keys behind this position. A scan is linearizable, so it reflects `acknowledged`. */
export async function checkScan(
  client: StoreClient,
  position: number,
  acknowledged: number,
  model: Model,
): Promise<void> {
  const found = new Map(await client.scan(KEYS[position]!, KEYS_PER_READ));
  const last = found.size < KEYS_PER_READ ? KEYS.at(-1)! : [...found.keys()].at(-1)!;
  for (const key of KEYS.slice(position + 1, KEYS.indexOf(last) + 1)) {
    const expected = model.expected(key, acknowledged);
    if (expected !== undefined) compare('in a scan', key, found.get(key) ?? null, expected);
  }
}
