/**
 * Stands in for the store's verifier, which has a member check its rows against their digest, page
 * by page and beside its other work. Some boots get one such pass.
 */
import type { MemberView, Observer } from '../plan/observer.ts';
import { EventKind } from '../time/choices.ts';
import type { Micros } from '../time/clock.ts';
import type { World } from './world.ts';

/** The share of the boots with a pass, in ppm. */
const SHARE = 300_000;
const LATEST_START: Micros = 3_000_000;
const PAUSE: Micros = 10_000;

export class RowVerifier implements Observer {
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  onBoot({ id }: MemberView): void {
    const world = this.#world;
    const member = world.member(id);
    const { rows, boots } = member;
    if (!rows?.isUsed) return;
    const draw = world.randomness.draw('verifier', id);
    if (!draw.chance(`pass ${boots}`, SHARE)) return;

    const stepAfter = (delay: Micros): void =>
      world.defer(delay, EventKind.Later, id, () => {
        if (!member.isRunning || member.boots !== boots) return;
        member.input(EventKind.RowsCheckDue, 0, 0, (isOver: boolean) => {
          if (!isOver) stepAfter(PAUSE);
        });
      });
    stepAfter(draw.between(`start ${boots}`, 0, LATEST_START));
  }
}
