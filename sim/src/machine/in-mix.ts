/** Makes a user's workload follow the weights that a scenario gives to its operations. */

import { nearest } from '../../../packages/basics/src/index.ts';
import { UserMistake } from '../engine/stop-reason.ts';
import type { UserClient, UserDraw } from './system.ts';

const MAX_TRIES = 200;

/**
 * Picks an operation by the mix's weights, and calls the user's workload until it returns that
 * operation. If it never does, as can happen with a stateful client, another operation of the mix
 * is used.
 */
export function askInMix<Asked extends { readonly f: string }>(
  draw: UserDraw,
  ask: () => Asked,
): Asked {
  const { mix } = draw;
  if (mix === undefined) return ask();
  const wanted = draw.weighted(mix);
  const unlisted = new Set<string>();
  let other: Asked | undefined;
  for (let tries = 0; tries < MAX_TRIES; tries += 1) {
    const asked = ask();
    // Return an invalid result as it is, since the caller reports it.
    if (typeof asked?.f !== 'string' || asked.f === wanted) return asked;
    if (!Object.hasOwn(mix, asked.f)) unlisted.add(asked.f);
    else if (mix[asked.f]! > 0) other = asked;
  }
  if (other !== undefined) return other;
  const near = nearest(wanted, [...unlisted]);
  throw new UserMistake(
    `the scenario's mix asks for ${wanted}, but in ${MAX_TRIES} calls the workload returned no operation of the mix. ` +
      (near === null
        ? `Add the operations that it returns to mix: ${[...unlisted].sort().join(', ')}`
        : `Did you mean ${near}?`),
  );
}

export function clientInMix(client: UserClient): UserClient {
  return {
    next: (draw) => askInMix(draw, () => client.next(draw)),
    learn: (operation, output) => client.learn?.(operation, output),
  };
}
