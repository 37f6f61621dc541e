/** Adds the life of each effect that a diagnosis mentions: its commit, its runs and their ends. */
import type { Action, RecordedEvent } from '../format/recording.ts';
import type { DiagnosisStep, Evidence, Findings } from './evidence.ts';

type Noted = Extract<Action, { type: 'effect' }>;

/** The latest ones. Each has at least three steps. */
const MAX_EFFECTS = 3;

export function withEffects({ recording }: Evidence, found: Findings): Findings {
  const { events, header } = recording;
  const { steps = [] } = found;
  const notes = events.flatMap(({ number, did }) =>
    did.flatMap((action) => (action.type === 'effect' ? [{ event: number, ...action }] : [])),
  );
  const named = (text: string): string[] =>
    notes.map(({ effect }) => effect).filter((effect) => text.includes(effect));
  const blamed = named(header.sentence!);
  // The text of a step that has failed does not name the effects that the step has emitted.
  const ofFailure = notes.filter(({ event }) => event === header.violation && steps.length > 0);
  const mentioned = [
    ...steps.flatMap(({ why }) => named(why)),
    ...ofFailure.slice(-1).map(({ effect }) => effect),
    ...blamed,
  ];
  const effects = [...new Set(mentioned.reverse())].slice(0, MAX_EFFECTS);
  const own = notes.filter(({ effect }) => effects.includes(effect));
  if (own.length === 0) return found;

  const ofBlamed = own.filter(({ effect }) => blamed.includes(effect));
  const isTold = ({ event, effect, line }: (typeof own)[number]): boolean => {
    const emits = `emits the effect ${effect}`;
    return (
      line.includes(emits) && steps.some((one) => one.event === event && one.why.includes(emits))
    );
  };
  const told = own.filter((note) => !isTold(note)).map(({ event, line }) => ({ event, why: line }));
  const all = [...told, ...steps];
  return { ...found, steps: joined([...all, ...changesOfLeader(events, ofBlamed)]) };
}

/** They tell why another member has run an effect again. */
function changesOfLeader(
  events: readonly RecordedEvent[],
  notes: readonly (Noted & Pick<DiagnosisStep, 'event'>)[],
): DiagnosisStep[] {
  const [first, last] = [notes[0]?.event ?? 0, notes.at(-1)?.event ?? 0];
  const isRunner = (member: string | null): boolean => notes.some((one) => one.member === member);
  const matters = (action: Action): boolean =>
    isRunner(action.member) &&
    (action.type === 'down' || (action.type === 'role' && action.role === 'leader'));
  return events
    .filter(({ number }) => number > first && number <= last)
    .flatMap(({ number, did }) =>
      did.filter(matters).map(({ line }) => ({ event: number, why: line })),
    );
}

/** One step for each event. */
function joined(steps: readonly DiagnosisStep[]): DiagnosisStep[] {
  const byEvent = new Map<number, string[]>();
  for (const { event, why } of steps) byEvent.set(event, [...(byEvent.get(event) ?? []), why]);
  return Array.from(byEvent, ([event, whys]) => ({ event, why: whys.join('; ') }));
}
