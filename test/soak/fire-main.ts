/**
 * Runs fire.ts in a separate process, so that it does not delay the measuring process. It takes its
 * options as JSON in argv, and sends progress and result as messages.
 */
import { type FireOptions, fire } from './fire.ts';

export type FireMessage =
  | { readonly type: 'progress'; readonly fired: number }
  | { readonly type: 'end'; readonly verdicts: Readonly<Record<string, number>> };

const PROGRESS_MS = 10_000;

const send = (message: FireMessage): void => void process.send?.(message);
const options = JSON.parse(process.argv[2] ?? '{}') as FireOptions;
let fired = 0;
const timer = setInterval(() => send({ type: 'progress', fired }), PROGRESS_MS);
const verdicts = await fire({
  ...options,
  onVerdict: () => {
    fired += 1;
  },
});
clearInterval(timer);
send({ type: 'end', verdicts: Object.fromEntries(verdicts) });
process.disconnect?.();
