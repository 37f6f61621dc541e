/**
 * Bounds the work of a drill by what it achieves (S25.repeat). Nothing is lost on a healthy
 * network, so a leader has little reason to send anything twice, and each snapshot needs a cause.
 */

import {
  type Effects,
  type Entry,
  entrySize,
  type Message,
} from '../../../../packages/core/src/index.ts';
import type { AskedRequest } from '../../../../packages/replica/src/index.ts';
import type { MemberView, Observer } from '../../plan/observer.ts';
import type { Plan } from '../../plan/plan.ts';
import { BOUNDS } from '../../violations/bounds.ts';
import { msg, type Part, ref } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';

interface Account {
  needed: number;
  done: number;
  /** The indexes or offsets that were sent. */
  readonly sent: Set<number>;
}

/** This margin covers the work that was due before the drill, and the probes of a new leader. */
const ALLOWANCE = 4;

export class WorkBounds implements Observer {
  isOn = false;
  readonly #accounts = new Map<string, Account>();
  readonly #everyEntries: number;
  readonly #everyBytes: number;
  readonly #hasRows: boolean;

  constructor({ snapshot, raft, state }: Plan) {
    this.#hasRows = state !== undefined;
    this.#everyEntries = snapshot.everyEntries;
    this.#everyBytes = Math.min(snapshot.everyBytes, raft.maxLogBytes / 4);
  }

  onStep(member: MemberView, _message: Message, { messages }: Effects): void {
    if (!this.isOn) return;
    for (const sent of messages) {
      if (sent.type === 'AppendEntries' && sent.entries.length > 0) {
        const account = this.#account(`${sent.term} ${sent.to}`);
        for (const { index } of sent.entries) account.sent.add(index);
        account.needed = account.sent.size;
        account.done += sent.entries.length;
        check(
          account,
          () => msg`${member} has sent ${ref.member(sent.to)} ${account.done} entries`,
        );
      } else if (sent.type === 'InstallSnapshot' && sent.length > 0) {
        const account = this.#account(`${sent.term} ${sent.to} ${sent.snapshot.id}`);
        if (account.done === 0) this.#account(member.name).needed += 1;
        account.needed = account.sent.add(sent.offset).size;
        account.done += 1;
        check(account, () => msg`${member} has sent ${ref.member(sent.to)} ${account.done} chunks`);
      }
    }
  }

  onApply({ name }: MemberView, entry: Entry): void {
    if (!this.isOn) return;
    this.#account(name).needed += 1 / this.#everyEntries + entrySize(entry) / this.#everyBytes;
  }

  onOrder({ name }: MemberView, { type }: AskedRequest['request']): void {
    if (this.isOn && type === 'Snapshot') this.#account(name).needed += 1;
  }

  /** A state on disk replaces the bytes of each snapshot that it has loaded by one of its rows. */
  onRestore({ name }: MemberView): void {
    if (this.isOn && this.#hasRows) this.#account(name).needed += 1;
  }

  onSealed(member: MemberView): void {
    if (!this.isOn) return;
    const account = this.#account(member.name);
    account.done += 1;
    check(account, () => msg`${member} has taken ${account.done} snapshots`);
  }

  #account(key: string): Account {
    const account = this.#accounts.get(key) ?? { needed: 0, done: 0, sent: new Set() };
    this.#accounts.set(key, account);
    return account;
  }
}

function check({ needed, done }: Account, what: () => Part): void {
  if (done <= BOUNDS.workFactor * (needed + ALLOWANCE)) return;
  throw violated(
    'S25.repeat',
    msg`${what()} on a healthy cluster, where ${Math.ceil(needed)} would be enough`,
  );
}
