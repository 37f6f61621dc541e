/** Compares the caches, indexes and totals of a member's state with its data (S22.cache). */

import { msg, ref } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { SimMember } from '../member.ts';

/** An audit reads the whole state, so the entries between two audits grow with its size. */
const BYTES_PER_ENTRY = 400;
const MIN_ENTRIES = 8;

/** Audits one boot. */
export class StateAudit {
  readonly #member: SimMember;
  #dueIndex = 0;

  constructor(member: SimMember) {
    this.#member = member;
  }

  hurry(): void {
    this.#dueIndex = 0;
  }

  checkIfDue(): void {
    if (this.#member.replica!.appliedIndex >= this.#dueIndex) this.check();
  }

  check(): void {
    const member = this.#member;
    const { replica, machine, rows, disk } = member;
    const stored = rows?.isUsed ? disk!.storedRows : undefined;
    if (stored === null || member.diskFaultState.allowsStop) return;
    const { appliedIndex } = replica!;
    const size = machine!.auditCaches === undefined ? 0 : machine!.size!();
    this.#dueIndex = appliedIndex + (member.auditsAll ? 1 : MIN_ENTRIES + size / BYTES_PER_ENTRY);
    const wrong = replica!.auditCaches(stored);
    if (wrong === null) return;
    throw violated(
      'S22.cache',
      msg`on ${member} at index ${ref.index(appliedIndex)}, ${wrong} does not agree with the data`,
    );
  }
}
