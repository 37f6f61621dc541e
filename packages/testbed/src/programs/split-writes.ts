/**
 * Detects failures that occur only when TCP splits a write into two reads, which is rare on a
 * developer's loopback interface.
 */
import type { Plan, Recorded, RunResult } from '../../../../sim/src/index.ts';
import { isSameFinding, withoutSplitWrites } from '../../../../sim/src/index.ts';

const CAUSE = 'This failure needs split writes: TCP may deliver one write in two reads.';
const FOR_RAW_BYTES =
  'If your code parses the bytes of a socket, buffer them until a message is complete. If a library parses them, look for a race that the delay of the second read exposes.';
const FOR_KNOWN_PROTOCOLS =
  "Only HTTP, WebSocket or database traffic was split, which Node or a library puts together again. So look for a race that the delay of the second read exposes, or for code that takes a body's first chunk for the whole body.";
const WAY_AROUND =
  'To look for other bugs first, give the scenario network: { splitWrites: false }.';

/**
 * Repeats a failed run without split writes. If the finding then disappears, adds a note and
 * the split reads to the original run's diagnosis.
 */
export function withSplitAdvice(
  recorded: Recorded,
  plan: Plan,
  play: (plan: Plan) => RunResult,
): Recorded {
  const { result, recording } = recorded;
  const { header, messages } = recording;
  const whole = withoutSplitWrites(plan);
  const hasTcp = messages.some(({ type }) => type === 'connect');
  if (!whole || plan.races || !hasTcp || !header.diagnosis || !result.identity) return recorded;

  const { verdict, identity } = play(whole);
  const isGone = identity ? !isSameFinding(result.identity, identity) : verdict === 'pass';
  if (!isGone) return recorded;
  const { details, steps } = header.diagnosis;
  const advice = header.splitsOnlyKnownProtocols ? FOR_KNOWN_PROTOCOLS : FOR_RAW_BYTES;
  const diagnosis = {
    ...header.diagnosis,
    details: [`${CAUSE} ${advice} ${WAY_AROUND}`, ...details],
    steps: [...(header.splitReads ?? []), ...steps].sort((one, other) => one.event - other.event),
  };
  return { result, recording: { ...recording, header: { ...header, diagnosis } } };
}
