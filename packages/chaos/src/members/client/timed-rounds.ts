/**
 * Runs rounds (sets of concurrent tasks) without faults, on network links whose bandwidth the
 * client has set. The client can therefore compute how long each round may take. It reports delays
 * and excess traffic to the rules in ../config.ts.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { expose } from 'seedraft/programs';
import { control } from '../inspect.ts';
import { MEMBERS, TIMED_RUNS } from '../ports.ts';
import type { ClusterName, Observation } from '../preload.ts';
import { largeValue } from './common-tasks.ts';
import { pick } from './draw.ts';
import {
  allowanceOf,
  describeLinks,
  drawLinks,
  type Links,
  limitLinks,
  RECOVERY_MS,
  stepTime,
} from './links.ts';
import {
  type Clients,
  drawRound,
  type Round,
  roundOf,
  runTasks,
  titleOf,
  withClients,
} from './round.ts';
import { isClientError, KV, TABLES, type Target } from './targets.ts';
import { costOf, textOf } from './task.ts';

const ROUNDS = 4;
/** These bound the CPU time of a round. */
const MAX_READ_BYTES = 45_000_000;
const MAX_STEPS = 100;
/** Extra bytes allowed for heartbeats, flow control, session renewals and the checks' own calls. */
const OTHER_BYTES = { once: 100_000, perMs: 10 };
/** Connecting, a first write and cleaning up take at most this many small calls. */
const SETUP_STEPS = 8;
/**
 * To overload a cluster, the client writes at up to `factor` times the bandwidth between members.
 * Times are in ms.
 */
const OVERLOAD = { factor: 10, lasts: 3000, timeout: 2000, share: 0.6, sizes: [20_000, 200_000] };

/**
 * Picks random link speeds and random rounds, and returns a function that runs the rounds.
 * Everything is picked up front because the client libraries also use `Math.random`. Otherwise a
 * change to a library would change the rounds of a seed.
 */
export function drawTimedRounds(scenario: string): () => Promise<void> {
  const { areSlow, lasts } = TIMED_RUNS[scenario]!;
  const links = drawLinks(areSlow);
  const timeOf = (round: Round): number => allowanceOf(round, links).time + setupTime(links);
  const fits = (round: Round): boolean => {
    const { read, steps } = costOf(round.tasks);
    return timeOf(round) < 0.8 * lasts && read <= MAX_READ_BYTES && steps <= MAX_STEPS;
  };
  const first = areSlow ? roundOf(largeValue) : null;
  // A client can overload the members' links only if its own link is faster.
  const overloads = areSlow && links.ofClient > links.ofMembers && Math.random() < OVERLOAD.share;
  const [target, size] = [pick<Target>([KV, TABLES]), pick(OVERLOAD.sizes)];
  const rounds = Array.from({ length: ROUNDS }, () => drawRound(fits));

  return async () => {
    await limitLinks(links);
    if (first !== null) await timeRound(first, links);
    if (overloads) await overload(target, size, links);
    for (const round of rounds)
      if (round !== null && performance.now() + timeOf(round) < lasts)
        await timeRound(round, links);
  };
}

/**
 * The time allowed for setting up a round and cleaning up after it. It includes time for an
 * election: the key-value cluster and the cluster with tables share the links, so load on one can
 * cause an election in the other.
 */
const setupTime = (links: Links): number => RECOVERY_MS + SETUP_STEPS * stepTime(links);

type Report = (finding: string, what: string) => void;

/**
 * Runs `act` with a client that has found the leader. Reports the round as late if it takes longer
 * than `time` ms plus the setup time.
 */
async function withReadyClients(
  { target, title, time }: { target: Target; title: string; time: number },
  links: Links,
  act: (clients: Clients, report: Report) => Promise<void>,
): Promise<void> {
  const conditions = `${title}; ${describeLinks(links)}`;
  const report: Report = (finding, what) => expose(finding, `${what} (${conditions})`);
  const limit = time + setupTime(links);
  const timer = setTimeout(
    () => report('late', `the clients have not finished their round of calls after ${limit} ms`),
    limit,
  );
  await withClients(target, conditions, true, (clients) =>
    clients.connection.put('small', '').then(() => act(clients, report)),
  );
  clearTimeout(timer);
}

function timeRound(round: Round, links: Links): Promise<void> {
  const { target } = round;
  const { time, bytes, writeDelay, isOverload } = allowanceOf(round, links);
  const title = titleOf(round);
  return withReadyClients({ target, title, time }, links, async (clients, report) => {
    const before = await observe(target.cluster);
    const began = performance.now();
    const open = new Set(round.tasks);
    const context = { ...clients, isFaultless: true, writeDelay };
    await Promise.race([runTasks(round, context, (task) => open.delete(task)), wait(time)]);
    const late = [...open].map((task) => task.title).join(' and ');

    // An election, a disconnection or excess traffic would explain a delay, so report those first.
    const after = await observe(target.cluster).catch((error: unknown) => {
      if (late === '') throw error;
      return before;
    });
    const sent = after.writtenBytes - before.writtenBytes;
    const allowed = bytes + OTHER_BYTES.once + OTHER_BYTES.perMs * (performance.now() - began);
    if (after.term > before.term && !isOverload)
      report(
        'election',
        `an election took place: the term rose from ${before.term} to ${after.term}`,
      );
    else if (after.slowClients > before.slowClients)
      report('cut', 'a member has disconnected the client as too slow');
    else if (sent > allowed)
      report(
        'flood',
        `${sent} bytes were sent, although ${Math.round(allowed)} bytes would have been enough`,
      );
    else if (late !== '') report('late', `these calls have not finished after ${time} ms: ${late}`);
  });
}

async function observe(cluster: ClusterName): Promise<Observation> {
  const all = await Promise.all(
    MEMBERS.map((one) => control<Observation>(one, 'observe', cluster)),
  );
  return {
    ...all[0]!,
    term: Math.max(...all.map(({ term }) => term)),
    slowClients: all.reduce((sum, one) => sum + one.slowClients, 0),
  };
}

/**
 * Overloads the cluster with writes, which may fail. Soon afterwards, a small write must be fast
 * again.
 */
function overload(target: Target, size: number, links: Links): Promise<void> {
  const { factor, lasts, timeout } = OVERLOAD;
  const entryTime = (size * target.copies) / links.ofMembers;
  const interval = Math.max(entryTime / factor, size / links.ofClient);
  const recovery = RECOVERY_MS + 2 * entryTime;
  const quick = 2 * stepTime(links);
  const title = `${target.name} with a write of ${size} bytes every ${interval} ms for ${lasts} ms`;
  const time = lasts + timeout + recovery + quick;

  return withReadyClients({ target, title, time }, links, async ({ connection }, report) => {
    const tryPut = (key: string, text: string, timeout: number): Promise<boolean> =>
      connection.put(key, text, { timeout }).then(
        () => true,
        (error: unknown) => (isClientError(error) ? false : Promise.reject(error)),
      );
    const writes: Promise<boolean>[] = [];
    for (let at = 0; at * interval < lasts; at += 1) {
      writes.push(tryPut(`load/${at % 8}`, textOf(size, at), timeout));
      await wait(interval);
    }
    await Promise.all(writes);

    // These writes let the client find a new leader.
    const until = performance.now() + recovery;
    while (!(await tryPut('small', '', quick))) {
      if (performance.now() < until) await wait(quick);
      else
        return report(
          'backlog',
          `${recovery} ms after the overload, a small write takes over ${quick} ms`,
        );
    }
  });
}
