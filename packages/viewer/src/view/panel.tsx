/** The panel: the selected event, members, logs, clients, and the milestones of the run. */
import { useMemo } from 'preact/hooks';
import { milestonesOf } from '../model/milestones.ts';
import { invocationText, placedOperations, resultText } from '../model/operations.ts';
import type { Position, RunModel } from '../model/run-model.ts';
import { EventDetails } from './event-details.tsx';
import { hasTerms } from './format.ts';
import { LogPanel } from './log-panel.tsx';
import { Members } from './members.tsx';
import { Prose } from './prose.tsx';
import { States } from './states.tsx';
import { UserMembers } from './user-members.tsx';

export interface PanelProps {
  readonly model: RunModel;
  readonly position: Position;
  readonly onSelect: (position: Position) => void;
}

export function Panel(props: PanelProps) {
  const { model, position } = props;
  const number = model.events[position]?.number ?? -1;
  const states = model.timeline.at(number);
  const before = model.timeline.at(number - 1);
  return (
    <aside class="panel" aria-label="Selected event">
      {position === model.violation && (
        <States comparisons={model.run.recording.header.diagnosis?.states ?? []} />
      )}
      <EventDetails {...props} />
      {hasTerms(model.run.recording.header) && (
        <>
          <Members model={model} states={states} before={before} />
          <LogPanel model={model} states={states} />
        </>
      )}
      {model.run.recording.header.protocol !== undefined && (
        <UserMembers model={model} states={states} before={before} />
      )}
      <ClientOperations {...props} />
      <Steps {...props} />
      <Milestones {...props} />
      <section>
        <h2>Run it again</h2>
        <code class="replay">{model.run.replay}</code>
      </section>
    </aside>
  );
}

const MAX_COMPLETED = 6;

/** Open operations and the latest answers. */
function ClientOperations({ model, position, onSelect }: PanelProps) {
  const all = useMemo(() => placedOperations(model), [model]);
  const begun = all.filter(({ from }) => from <= position);
  const isOpen = (to: Position, completedAt: number | null) =>
    to > position || completedAt === null;
  const open = begun.filter(({ to, operation }) => isOpen(to, operation.completedAt));
  const answered = begun.filter(({ to, operation }) => !isOpen(to, operation.completedAt));
  if (begun.length === 0) return null;
  return (
    <section>
      <h2>Clients</h2>
      <ul class="asked">
        {[...answered.slice(-MAX_COMPLETED), ...open].map(({ operation, from, to }) => (
          <li key={operation.id} class={to > position ? 'open' : operation.outcome}>
            <button type="button" class="moment-link" onClick={() => onSelect(from)}>
              {operation.client}
            </button>
            <span class="question">{invocationText(operation)}</span>
            <span class="answer">{to > position ? 'waits' : resultText(operation)}</span>
          </li>
        ))}
      </ul>
    </section>
  );
}

function Steps({ model, position, onSelect }: PanelProps) {
  if (model.steps.size === 0) return null;
  return (
    <section>
      <h2>What mattered</h2>
      <EventList model={model} lines={[...model.steps]} position={position} onSelect={onSelect} />
    </section>
  );
}

function Milestones({ model, position, onSelect }: PanelProps) {
  const lines = useMemo(
    () => milestonesOf(model).map(({ position: at, text }) => [at, text] as const),
    [model],
  );
  if (lines.length === 0) return null;
  return (
    <section>
      <h2>Faults and elections</h2>
      <EventList model={model} lines={lines} position={position} onSelect={onSelect} />
    </section>
  );
}

/** Number of lines shown around the selected event. */
const VISIBLE_LINES = 40;

function EventList(
  props: PanelProps & { readonly lines: readonly (readonly [Position, string])[] },
) {
  const { model, lines, position, onSelect } = props;
  const reached = lines.findLastIndex(([at]) => at <= position);
  const from = Math.max(0, Math.min(reached - VISIBLE_LINES / 2, lines.length - VISIBLE_LINES));
  const shown = lines.slice(from, from + VISIBLE_LINES);
  return (
    <ol class="moments">
      {from > 0 && <li class="more">{from} earlier</li>}
      {shown.map(([at, text]) => (
        <li key={`${at} ${text}`} class={at > position ? 'later' : at === position ? 'now' : ''}>
          <button type="button" class="moment-link" onClick={() => onSelect(at)}>
            #{model.events[at]?.number}
          </button>
          <span>
            <Prose text={text} />
          </span>
        </li>
      ))}
      {from + VISIBLE_LINES < lines.length && (
        <li class="more">{lines.length - from - VISIBLE_LINES} later</li>
      )}
    </ol>
  );
}
