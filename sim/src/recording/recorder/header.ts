/** The header of a recording: the run and its verdict. `withSubject` fills in `about`. */

import type { RunResult } from '../../engine/result.ts';
import type { MemberView } from '../../plan/observer.ts';
import type { Plan } from '../../plan/plan.ts';
import type { Protocol } from '../../protocol/protocol.ts';
import { RECORDING_FORMAT, type RecordingHeader } from '../format/recording.ts';
import type { EventNotes } from './event-notes.ts';

interface WorldNames {
  readonly members: readonly Pick<MemberView, 'id' | 'name'>[];
  readonly protocol?: Pick<Protocol, 'name' | 'messages'>;
}

/** `world` is null if the run ended before it had one. */
export function headerOf(
  { members: planned, scenario, seed, workload, schedule }: Plan,
  result: RunResult,
  { isOver, liveness }: Pick<EventNotes, 'isOver' | 'liveness'>,
  world: WorldNames | null,
): RecordingHeader {
  const { verdict, rule, check, sentence, summary, reason, hash, events, simulatedMicros } = result;
  const { definition = null } = result;
  const isBroken = verdict === 'violation' || verdict === 'liveness';
  const { members = [], protocol } = world ?? {};
  const known = members.length > 0 ? members : planned.map(({ name }, n) => ({ id: n + 1, name }));
  return {
    format: RECORDING_FORMAT,
    scenario,
    seed,
    verdict,
    rule,
    ...(check !== undefined && { check }),
    sentence,
    ...(summary !== undefined && { summary }),
    reason,
    hash,
    eventCount: events,
    simulatedMicros,
    members: known.map(({ id, name }) => ({ id, name })),
    clients: workload.kind === 'none' ? 0 : workload.clients,
    isSchedule: schedule !== undefined,
    violation: isBroken ? events - 1 : null,
    isJudgedAtEnd: isBroken && (verdict === 'liveness' || isOver),
    about: { members: [], terms: [], indexes: [], operations: [] },
    liveness,
    ...(protocol && { protocol: { name: protocol.name, messages: protocol.messages, definition } }),
  };
}
