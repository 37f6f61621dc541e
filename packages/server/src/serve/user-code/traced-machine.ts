/**
 * Loads the machine for `serve`, and traces the user code of a definition from then on. Tracing
 * replaces the process's error listeners, which is why `createNode` does not use it.
 */
import { url as debuggerUrl } from 'node:inspector';
import type { NodeOptions } from '../../../../node/src/index.ts';
import type { StateMachine } from '../../../../replica/src/index.ts';
import { loadMachine } from '../../load-machine.ts';
import type { Logger } from '../log.ts';
import type { ServeSettings } from '../settings.ts';
import { alarmsOf, LongRuns, warnOfEnd } from './long-runs.ts';
import { describeOrigin, Origins, TOP_LEVEL } from './origins.ts';
import { StrayErrors } from './stray-errors.ts';

export interface TracedMachine {
  readonly options: Pick<NodeOptions, 'codeTracer' | 'reloadMachine' | 'continuesAfterHardStop'> & {
    readonly machine: () => StateMachine;
  };
  stop(): Promise<void>;
}

export async function loadTraced(settings: ServeSettings, logger: Logger): Promise<TracedMachine> {
  const origins = new Origins();
  const strayErrors = new StrayErrors(origins, logger);
  let longRuns: LongRuns | null = null;
  const onExit = (): void => {
    if (origins.current === undefined) return;
    const handler = describeOrigin(origins.current);
    logger.error(
      { code: 'ENDED_IN_HANDLER', handler },
      `${handler} has ended this member by process.exit. Throw an error instead.`,
    );
  };
  process.on('exit', onExit);
  const stop = async (): Promise<void> => {
    await longRuns?.stop();
    process.off('exit', onExit);
    strayErrors.stop();
    origins.stop();
  };

  try {
    const { around, leave } = origins;
    const { create, reload, form } = await around(TOP_LEVEL, () => loadMachine(settings.machine));
    // A class may call back into the member, so its errors cannot be told from the member's.
    if (form === 'class') {
      await stop();
      return { options: { machine: create }, stop };
    }
    // Sampling is needed only with tables; otherwise the member's watchdog names the stuck entry.
    // It is off under a debugger, where a breakpoint would look like a hang, and in the simulator,
    // where code takes no time.
    const isSimulated = process.env.SEEDRAFT_SIMULATION !== undefined;
    if (form === 'tables' && !isSimulated && debuggerUrl() === undefined) {
      longRuns = new LongRuns(settings.data, alarmsOf(settings));
      await longRuns.ready;
    }
    const begin = (): void => {
      warnOfEnd(longRuns?.begin(), logger);
      origins.observer = longRuns;
    };
    const problems = (): ReadonlyMap<string, string> => strayErrors.problems();
    const codeTracer = { around, leave, begin, problems, ends: longRuns?.ends };
    const continuesAfterHardStop = settings['after-hard-stop'] === 'continue';
    const reloadMachine = continuesAfterHardStop ? undefined : () => around(TOP_LEVEL, reload);
    const options = { machine: create, codeTracer, reloadMachine, continuesAfterHardStop };
    return { options, stop };
  } catch (thrown) {
    await stop();
    throw thrown;
  }
}
