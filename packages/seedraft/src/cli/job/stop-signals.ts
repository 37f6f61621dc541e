/** The signals that ask the holder of a lock to stop. None ends the process before its job. */
import { STOP_SIGNALS } from '../interrupt.ts';

/** The other catchable signals that would terminate a Node process. */
const OTHERS = ['SIGUSR2', 'SIGALRM', 'SIGVTALRM', 'SIGXCPU', 'SIGPWR'] as const;
/** Signals within this time count as one, ms: npx repeats the terminal's Ctrl-C. */
const REPEAT_WINDOW = 1000;

export interface StopSignals {
  /** Its reason is the name of the signal. */
  readonly first: AbortSignal;
  readonly second: AbortSignal;
}

/** Installs the handlers, which stay until the process ends. */
export function listenForStopSignals(): StopSignals {
  const first = new AbortController();
  const second = new AbortController();
  let firstAt: number | undefined;
  for (const name of [...STOP_SIGNALS, ...OTHERS]) {
    process.on(name, () => {
      firstAt ??= performance.now();
      (performance.now() - firstAt < REPEAT_WINDOW ? first : second).abort(name);
    });
  }
  return { first: first.signal, second: second.signal };
}
