/**
 * An errand is a step of `fuzz` before, between or after its runs that needs the simulator. Its
 * input and output are plain data, so a worker can do it for a main thread that has no simulator.
 */
import { outlineOf } from '../campaign/outline.ts';
import type { RemotePrograms } from '../programs/remote.ts';
import { conclude } from './conclude.ts';
import { explain, save } from './failures.ts';
import { survey } from './survey.ts';

const ERRANDS = { survey, outline: outlineOf, save, explain, conclude };

export type ErrandName = keyof typeof ERRANDS;
export type InputOf<Name extends ErrandName> = Parameters<(typeof ERRANDS)[Name]>[0];
export type OutputOf<Name extends ErrandName> = Awaited<ReturnType<(typeof ERRANDS)[Name]>>;

export interface Errand {
  readonly name: ErrandName;
  readonly input: InputOf<ErrandName>;
}

/** A UsageError would lose its class between threads, so only its message is sent. */
export type Reply = { readonly output: unknown } | { readonly usage: string };

/** Runs an errand. If the config has programs, `programs` is an idle thread that can run them. */
export function runErrand({ name, input }: Errand, programs?: RemotePrograms): Promise<unknown> {
  return ERRANDS[name](input as never, programs);
}
