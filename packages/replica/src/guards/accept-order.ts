/**
 * An operator's order to go on with a corrupt or disputed state as it is. It counts only if it was
 * given while the state was known to be wrong, since an earlier one cannot be an answer to that.
 */
import type { VerdictStore } from '../contract/ports.ts';
import type { Member } from '../member.ts';
import type { RowRepair } from './row-repair.ts';
import type { StateComparison } from './state-comparison.ts';

export class AcceptOrder {
  /** When to look for an order, on the local clock. Infinity while the state is sound. */
  dueAt = Infinity;
  readonly #member: Member;
  readonly #store: VerdictStore;
  readonly #comparison: StateComparison;
  readonly #repair: RowRepair | null;

  constructor(
    member: Member,
    store: VerdictStore,
    comparison: StateComparison,
    repair: RowRepair | null,
  ) {
    this.#member = member;
    this.#store = store;
    this.#comparison = comparison;
    this.#repair = repair;
    this.afterInput();
  }

  afterInput(): void {
    if (!this.#member.state.isWrong) this.dueAt = Infinity;
    else if (this.dueAt === Infinity) this.#takeOrder();
  }

  /** A state that is being replaced is not accepted. */
  runDue(at: number): void {
    if (at < this.dueAt || !this.#takeOrder()) return;
    this.#repair?.accept();
    this.#comparison.accept();
  }

  #takeOrder(): boolean {
    const { now, config } = this.#member;
    this.dueAt = now + config.electionTimeoutMin;
    return this.#store.takeAcceptOrder();
  }
}
