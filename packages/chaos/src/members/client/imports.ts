/**
 * An import that keeps more large writes in flight than the leader queues for its slow links. The
 * leader then refuses some of them, and later writes must not overtake those again and again.
 */
import { expose } from 'seedraft/programs';
import { pick } from './draw.ts';
import { describeLinks, limitLinks, MEGABIT } from './links.ts';
import { withClients } from './round.ts';
import { KV } from './targets.ts';
import { atOnce, textOf } from './task.ts';

const CALLERS = 16;
/** The time that the links need for one write of each caller, in ms. */
const CYCLE = 6000;
/** Callers begin no write after this many ms. */
const WRITES_FOR = 22_000;
/** Until then each member may hand the lead over once, and a new leader knows no refusals. */
const JUDGED_AFTER = 10_000;
/** Each other caller may overtake a write once. */
const MAX_OVERTAKEN = CALLERS - 1;

/** Draws an import, and returns a function that runs it. */
export function drawImport(): () => Promise<void> {
  const links = {
    ofMembers: pick([1, 2, 3]) * MEGABIT,
    ofClient: 400 * MEGABIT,
    roundTrip: pick([4, 20, 100]),
    queueBytes: 64 * 1024,
  };
  const clients = pick([1, 2, 8, CALLERS]);
  const size = Math.round((links.ofMembers * CYCLE) / CALLERS);
  const title = `${CALLERS} callers on ${clients} clients with values of ${size} bytes; ${describeLinks(links)}`;

  return async () => {
    await limitLinks(links);
    await withClients(KV, title, true, async ({ open }) => {
      const connections = await atOnce(clients, open);
      const began = performance.now();
      /** For each open write, in the order of the calls, how many later ones have ended. */
      const writes: { overtaken: number }[] = [];
      await atOnce(CALLERS, async (caller) => {
        while (performance.now() - began < WRITES_FOR) {
          const isJudged = performance.now() - began >= JUDGED_AFTER;
          const write = { overtaken: 0 };
          writes.push(write);
          await connections[caller % clients]!.put(`import/${caller}`, textOf(size));
          const place = writes.indexOf(write);
          writes.splice(place, 1);
          for (const earlier of writes.slice(0, place)) earlier.overtaken += 1;
          if (isJudged && write.overtaken > MAX_OVERTAKEN)
            expose(
              'starved',
              `a write was overtaken by ${write.overtaken} writes that were sent after it (${title})`,
            );
        }
      });
      expose('hasImported', true);
    });
  };
}
