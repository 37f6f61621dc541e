/**
 * For the status: the owners whose last runs under one name have failed. The list is short, and its
 * entries lapse, so it needs no scan, and a leader of 0.10.0 that ignores it does no lasting harm.
 */
import type { Transaction } from '../transactions/transaction.ts';
import { countersIn } from './tables.ts';

const MAX_OWNERS = 10;
/** An owner is reported for this many ms after its next attempt was due. */
const REPORTED_TIME = 600_000;

interface FailingOwner {
  readonly owner: string | number;
  readonly failedRuns: number;
  readonly until: number;
}

interface Effect {
  readonly name: string;
  /** The shared owner, which is absent or '', is not listed. */
  readonly owner?: FailingOwner['owner'];
  readonly dueAt: number;
}

const counterOf = (name: string): string[] => ['failing owners', name];

/** The latest failure comes first. */
export function failingOwners(
  transaction: Transaction,
  name: string,
  date: number,
): FailingOwner[] {
  const stored = countersIn(transaction).get(counterOf(name)) as FailingOwner[] | undefined;
  return stored?.filter(({ until }) => date < until) ?? [];
}

export function countFailureOfOwner(transaction: Transaction, effect: Effect, time: number): void {
  const { name, owner = '', dueAt } = effect;
  if (owner === '') return;
  const owners = failingOwners(transaction, name, time);
  const failedRuns = (owners.find((one) => one.owner === owner)?.failedRuns ?? 0) + 1;
  const until = Math.max(time, dueAt) + REPORTED_TIME;
  const others = owners.filter((one) => one.owner !== owner).slice(0, MAX_OWNERS - 1);
  countersIn(transaction).set(counterOf(name), [{ owner, failedRuns, until }, ...others]);
}

export function forgetFailuresOfOwner(
  transaction: Transaction,
  { name, owner = '' }: Effect,
): void {
  if (owner === '') return;
  const owners = failingOwners(transaction, name, 0);
  const others = owners.filter((one) => one.owner !== owner);
  if (others.length === owners.length) return;
  if (others.length > 0) countersIn(transaction).set(counterOf(name), others);
  else countersIn(transaction).delete(counterOf(name));
}
