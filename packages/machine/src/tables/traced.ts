import type { Supervisor, UserCode } from '../../../replica/src/index.ts';

/** Runs user code outside a transaction, so that the member can attribute uncaught errors to it. */
export const traced = <T>({ around }: Supervisor, code: UserCode, run: () => T): T =>
  around === undefined ? run() : around(code, run);
