/**
 * Proves that what a member does after a hard stop is not traced to the handler that was stopped.
 */
import { expect, onTestFinished, test } from 'vitest';
import { TableSupervisor } from '../../packages/node/src/driver/supervisor.ts';
import { Origins } from '../../packages/server/src/serve/user-code/origins.ts';

test('a hard stop leaves no origin behind', () => {
  const origins = new Origins();
  onTestFinished(() => origins.stop());
  const supervisor = new TableSupervisor(20, null, { options: { codeTracer: origins } });
  const code = { kind: 'command', name: 'endless' };
  const seen = [];
  const endless = () => {
    seen.push(origins.current);
    for (;;);
  };
  // On a busy host the stop can come before the handler has begun.
  while (seen.length === 0)
    expect(supervisor.inTime(() => supervisor.around(code, endless))).toBe(false);

  expect(seen[0]).toBe(code);
  expect(origins.ofPromise(Promise.resolve())).toBeUndefined();
});
