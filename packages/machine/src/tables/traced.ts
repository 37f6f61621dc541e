import type { Supervisor, UserCode } from 'seedraft/replica';

/** Runs the user's code outside of a transaction, so that the member can trace its stray errors. */
export const traced = <T>({ around }: Supervisor, code: UserCode, run: () => T): T =>
  around === undefined ? run() : around(code, run);
