/**
 * The slow operations that members under chaos have beside those of the user's definition. They
 * change no row. This file is bundled with the definition, so it imports only types.
 */
import type { Operation, Spec } from '../../machine/src/index.ts';

/** This is longer than the budget of a turn, and within the time limit of chaos's members. */
const BUSY_MS = 30;

function spin(milliseconds: number): void {
  const end = performance.now() + milliseconds;
  while (performance.now() < end);
}

/** It meets its deadline in a read, and reads too slowly to meet the limit on rows first. */
function readForever(state: object): void {
  const table = Object.values(state).find((field) => typeof field?.first === 'function');
  for (;;) {
    table.first();
    spin(1);
  }
}

/** No command returns, so the user's model need not know them. */
export const SLOW_HANDLERS = [
  { type: 'query', name: 'chaos.busy', run: (): void => spin(BUSY_MS) },
  { type: 'command', name: 'chaos.endless-command', run: (): void => spin(Infinity) },
  { type: 'query', name: 'chaos.reading-query', run: readForever },
  { type: 'command', name: 'chaos.reading-command', run: readForever },
  { type: 'query', name: 'chaos.endless-query', run: (): void => spin(Infinity) },
] as const;

/** @public The file that chaos writes for its members calls this. */
export function addSlowHandlers({ commands, queries }: Spec): void {
  for (const { type, name, run } of SLOW_HANDLERS) {
    const operations = (type === 'command' ? commands : queries) as Map<string, Operation>;
    operations.set(name, {
      run,
      input: undefined,
      examples: undefined,
      neverGrows: true,
      isInternal: false,
    });
  }
}
