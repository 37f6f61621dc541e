/**
 * A database's replica falls behind, the primary loses its power, and the replica takes over its
 * name. The old primary returns as a new replica. Writes that only it had are lost.
 */
import { z } from 'zod';
import { described } from '../../engine/fault.ts';
import { duration } from '../../time/units.ts';
import { msg } from '../../violations/text.ts';
import { restartIfDown } from '../crash.ts';
import { defineFault } from '../define.ts';
import { target } from '../target.ts';
import { chooseServer, type Database, type ProgramFaultWorld } from './world.ts';

/** How long the fault waits for a replica that is still starting. Valkey's needs a second. */
const WITHIN = 2_000_000;

export const failover = defineFault({
  name: 'failover',
  group: 'process',
  needs: ['programs', 'replicas'],
  summary: "a database's primary loses its power, and a replica that lags takes over",
  schema: z.strictObject({
    target: target().default('random'),
    /** For so long before, nothing from the primary reaches the replica. */
    lag: duration().default(200_000),
    restart: duration().default(500_000),
  }),
  main: 'target',
  draw: (draw) => ({
    target: 'random',
    lag: draw.pick('lag', [0, 20_000, 200_000, 1_000_000]),
    restart: draw.pick('restart', [50_000, 500_000, 2_000_000]),
  }),
  inject(world: ProgramFaultWorld, { target: word, lag, restart }, draw) {
    const replicated = world
      .databases()
      .filter(({ primary, replica }) => replica !== null && world.members.includes(primary));
    const database = chooseServer(replicated, word, draw);
    if (database === undefined) return null;

    const begin = (): void => lagAndFailOver(world, database, lag, restart);
    if (database.canFailOver) begin();
    else world.when(() => database.canFailOver, WITHIN, begin);
    const message = msg`${database.replica!} will fall behind ${database.primary}, and take over`;
    return { ...described(message), classes: [], isPending: true };
  },
});

function lagAndFailOver(
  world: ProgramFaultWorld,
  database: Database,
  lag: number,
  restart: number,
): void {
  const [primary, replica] = [database.primary, database.replica!];
  const unblock = world.block(primary.id, replica.id);
  world.after(lag, () => {
    unblock();
    if (!database.canFailOver) return;
    database.failOver();
    world.after(restart, () => restartIfDown(world, primary));
    const message = msg`${primary} loses its power, and ${replica} takes over with a lag of ${lag / 1000} ms`;
    world.report('failover', message, ['failover']);
  });
}
