/** Loads the modules that the tests of TCP use on a simulated machine. */
import type net from 'node:net';
import type { Load } from './simulated.ts';

type Net = typeof net;

export const netOf = (load: Load) => load('net') as Net;
export const sleepOf = (load: Load) =>
  (load('timers/promises') as { setTimeout: (ms: number) => Promise<void> }).setTimeout;
