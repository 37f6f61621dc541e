/** Constants shared by the files that compare two releases. */

export const MEMBERS = ['store-1', 'store-2', 'store-3'];
export const CLIENT_PORT = 7001;

/** The cluster runs either the built-in key-value store or the state machine in machine.ts. */
export const STORES = ['kv', 'tables'] as const;
export type StoreName = (typeof STORES)[number];

/** The times of a run, in ms. Before the load, the members elect a leader and the clients connect. */
export const LOAD_BEGINS = 4000;
export const LOAD_ENDS = 24_000;
const TIMEOUT = 4000;
/** An operation that takes longer counts as failed. */
export const timeoutOf = (operation: string): number => (operation === 'import' ? 2 : 1) * TIMEOUT;
export const RUN_ENDS = LOAD_ENDS + TIMEOUT;
