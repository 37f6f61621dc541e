/**
 * The digest for `status`. A definition hashes its whole state for it, and anyone may ask, so it is
 * left out ('') for a large state, and once it has taken more than its share of the member's time.
 */
import { hexOf } from '../../../codec/src/index.ts';
import type { Replica } from '../../../replica/src/index.ts';
import { UNSTORABLE } from '../driver/served-machine.ts';
import type { NodeEnvironment } from '../node-environment.ts';
import { describeLargeState } from './machine-guards.ts';

const SHARE_OF_TIME = 0.1;
/** What it may take beyond that share, in ms. */
const BURST = 500;

export class StatusDigest {
  readonly #environment: NodeEnvironment;
  /** The time that it has taken and not yet earned, as of `#at`. */
  #owed = 0;
  #at = 0;

  constructor(environment: NodeEnvironment) {
    this.#environment = environment;
  }

  /** A digest that fails is reported as a problem: looking at a cluster must not stop it. */
  of(replica: Replica): string {
    const { problems, machine } = this.#environment;
    const began = performance.now();
    this.#owed = Math.max(0, this.#owed - (began - this.#at) * SHARE_OF_TIME);
    this.#at = began;
    const isDue = machine.definedMachine === undefined || this.#owed <= BURST;
    if (!isDue || describeLargeState(this.#environment) !== null) return '';

    try {
      const { hi, lo } = replica.digest();
      problems.clear('STATE_UNSTORABLE', '');
      return hexOf(hi) + hexOf(lo);
    } catch {
      problems.raise('STATE_UNSTORABLE', '', UNSTORABLE);
      return '';
    } finally {
      this.#owed += performance.now() - began;
    }
  }
}
