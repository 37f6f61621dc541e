import type { ConnectOptions } from 'seedraft/client';

/** A short run shares its machine with other tests, so its clients give up only on a hang. */
export const timeoutsFor = (isShort: boolean): NonNullable<ConnectOptions['timeouts']> =>
  isShort ? { call: 120_000, connect: 120_000 } : {};
