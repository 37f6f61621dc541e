/** Orders and prints the results of the benchmark of interfaces. */
import { SIZES } from './feature.ts';

/** CPU seconds for one call, at each of the sizes. */
export interface Result {
  readonly name: string;
  readonly grows: string;
  readonly isProportional: boolean;
  /** Whether a command was stopped at its limit, so that it would have cost more. */
  readonly isStopped?: boolean;
  readonly peerName: string | null;
  readonly ours: number[];
  /** Empty if there is no peer. */
  readonly peer: number[];
}

const STEEPEST = 10;

const worstRatio = ({ ours, peer }: Result): number =>
  Math.max(0, ...peer.map((seconds, at) => ours[at]! / seconds));

/** How much faster than the job the cost has grown: 1 is as fast as the job. */
const growth = ({ ours, isProportional }: Result): number =>
  ours[1]! / ours[0]! / (isProportional ? SIZES[1] / SIZES[0] : 1);

const micros = (seconds: number): string => Math.round(1e6 * seconds).toLocaleString('en');

function costs({ name, grows, ours, peer, peerName }: Result): string {
  const own = `${name}: ${ours.map(micros).join(' us, and ')} us with more ${grows}`;
  return peer.length === 0 ? own : `${own}; ${peerName} ${peer.map(micros).join(' and ')}`;
}

export function reportLines(results: readonly Result[]): string[] {
  const descending = (by: (result: Result) => number): Result[] =>
    results.toSorted((a, b) => by(b) - by(a));
  const factor = (value: number): string => `${value.toFixed(2)}x`.padStart(9);
  return [
    '\nthe steepest growth: the cost at ten times the size, divided by the growth of the job',
    ...descending(growth)
      .filter(({ ours }) => ours.length > 1)
      .slice(0, STEEPEST)
      .map(
        (one) =>
          `${factor(growth(one))}  ${one.name}, with more ${one.grows}${one.isStopped ? ' (stopped)' : ''}`,
      ),
    "\nthe worst ratios first: the servers' CPU time for a call, at the usual size and at ten times that",
    ...descending(worstRatio).map(
      (one) => `${one.peer.length === 0 ? '  no peer' : factor(worstRatio(one))}  ${costs(one)}`,
    ),
  ];
}
