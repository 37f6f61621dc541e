/**
 * The final checks for a user's state machine with tables. They run after the liveness phase, which
 * ends all faults on a majority of the members. The healed majority must finish all pending effects
 * (S30.end), and every live query must receive its latest result (S32.latest).
 */
import type { MemberId } from '../../../../packages/core/src/index.ts';
import type { Clients } from '../../clients/clients.ts';
import type { Phase } from '../../engine/system.ts';
import type { Application, Backlog } from '../../machine/application.ts';
import { longestTimeout } from '../../plan/settings.ts';
import { seconds } from '../../properties/rule.ts';
import type { CheckId } from '../../violations/checks.ts';
import { msg, ref } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { World } from '../world.ts';

/** A result may emit the next effect, and a timer may emit them for ever. */
const MAX_CHAIN = 10;
/** They change results after the other members have been cut off. */
const LAST_OPERATIONS = 8;
/** A client gives a member up after three times its `timeouts.silence`, and may meet several. */
const SILENCES = 30;

interface Healed {
  readonly core: readonly MemberId[];
  /** In longest election timeouts. */
  readonly bound: number;
}

export class ApplicationEnd {
  readonly #world: World;
  readonly #clients: Clients;
  readonly #application: Application;
  readonly #core: readonly MemberId[];
  readonly #bound: number;

  constructor(world: World, clients: Clients, application: Application, { core, bound }: Healed) {
    this.#world = world;
    this.#clients = clients;
    this.#application = application;
    this.#core = core;
    this.#bound = bound * longestTimeout(world.plan) * 1000;
  }

  *finishLiveQueries(): Phase<void> {
    const { plan } = this.#world;
    // Without CheckQuorum a leader that is cut off never learns of it. Real members always have it.
    const canNotice = plan.raft.checkQuorum;
    // A client knows a member that has joined only if another has told it.
    const isKnown = this.#core.some((id) => id <= plan.members.length);
    if (!this.#clients.hasLiveQueries || !canNotice || !isKnown) return;

    if (this.#application.isDrawn) {
      const isDone = this.#clients.submitDrawn(this.#core, LAST_OPERATIONS);
      yield { until: this.#world.now + this.#bound, isMet: isDone };
    }
    const silences = SILENCES * plan.workload.timeout;
    yield* this.#demand('S32.latest', this.#application.liveQueries(), this.#bound + silences);
  }

  *finishEffects(): Phase<void> {
    for (let chain = 0; chain < MAX_CHAIN; chain += 1) {
      const effects = this.#application.effects();
      if (effects.left() === 0) return;
      yield* this.#demand('S30.end', effects, this.#bound);
    }
  }

  /** Each item gets the whole bound, so that their number does not matter. */
  *#demand(check: CheckId, backlog: Backlog, bound: number): Phase<void> {
    for (let left = backlog.left(); left > 0; left = backlog.left()) {
      const within = bound + backlog.wait() * 1000;
      if (yield { until: this.#world.now + within, isMet: () => backlog.left() < left }) continue;
      throw violated(
        check,
        msg`${backlog.describe()}, although the majority {${ref.members(this.#core)}} has been healed for ${seconds(within)}`,
      );
    }
  }
}
