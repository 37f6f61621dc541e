/** How traces and reports describe a message on a link with limited bandwidth. */

import type { Micros } from '../time/clock.ts';

/** A message's size and queueing time. Both are absent or 0 on a link without a bandwidth limit. */
interface Transmission {
  readonly size?: number;
  readonly waited?: Micros;
}

/** Returns ` [1200 bytes, waited 35.2 ms for its link]`, or nothing without a limit. */
export function linkWaitText({ size = 0, waited = 0 }: Transmission): string {
  if (size === 0) return '';
  const wait = waited < 1_000_000 ? `${waited / 1000} ms` : `${(waited / 1e6).toFixed(3)} s`;
  const bytes = `${size} ${size === 1 ? 'byte' : 'bytes'}`;
  return waited === 0 ? ` [${bytes}]` : ` [${bytes}, waited ${wait} for its link]`;
}
