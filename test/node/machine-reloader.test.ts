/** Proves that no handler runs after a hard stop until a reload has succeeded, unless by choice. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { MachineReloader } from '../../packages/node/src/driver/machine-reloader.ts';
import { HostClock } from '../../packages/node/src/runtime/clock.ts';
import { Problems } from '../../packages/node/src/runtime/problems.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

async function afterHardStop(options, milliseconds = 100, wasInUserCode = true) {
  const [clock, log, replaceCode, stop] = [new HostClock(() => {}), vi.fn(), vi.fn(), vi.fn()];
  const problems = new Problems(clock, () => {});
  const reloader = new MachineReloader({ replaceCode }, { options, clock, problems, log }, stop);
  reloader.begin(wasInUserCode);
  await vi.advanceTimersByTimeAsync(milliseconds);
  return {
    mayRun: reloader.pending === null,
    stop: stop.mock.calls.map(([{ code, message }]) => `${code} ${message}`).join(),
    problems: problems.list().map(({ code }) => code),
    logged: log.mock.lastCall?.[0].sentence,
    code: replaceCode.mock.lastCall?.[0],
  };
}

const stopped = (reason) => ({ mayRun: false, stop: expect.stringMatching(reason) });

test('a member that cannot reload stops, unless none of its modules was running', async () => {
  expect(await afterHardStop({})).toMatchObject(stopped(/^RESTART_NEEDED .*machineFile/));
  expect(await afterHardStop({}, 100, false)).toMatchObject({ mayRun: true, stop: '' });
});

test('a member that is set to continue asks for a restart', async () => {
  expect(await afterHardStop({ continuesAfterHardStop: true })).toMatchObject({
    mayRun: true,
    stop: '',
    problems: ['RESTART_NEEDED'],
  });
});

test('a failed load stops the member, and only the log has its error', async () => {
  const reloadMachine = () => Promise.reject(new Error('secret'));
  expect(await afterHardStop({ reloadMachine })).toMatchObject({
    ...stopped(/^RESTART_NEEDED (?!.*secret).*has failed/),
    logged: 'Reloading the state machine has failed: secret',
  });
});

test('calls wait for a slow load, and after 5 s the member stops', async () => {
  const taking = (time) => ({
    reloadMachine: () => new Promise((resolve) => setTimeout(resolve, time, 'fresh')),
  });
  expect(await afterHardStop(taking(4800), 4700)).toMatchObject({ mayRun: false, stop: '' });
  expect(await afterHardStop(taking(4800), 4900)).toMatchObject({ mayRun: true, code: 'fresh' });
  expect(await afterHardStop(taking(9000), 20_000)).toMatchObject(stopped(/than 5 s/));
});
