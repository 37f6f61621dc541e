/** The panel: the selected event, members, logs, clients, and the milestones of the run. */
import { useLayoutEffect, useMemo } from 'preact/hooks';
import type { Position, RunModel } from '../model/run-model.ts';
import { EventDetails } from './event-details.tsx';
import { EventList } from './event-list.tsx';
import { hasTerms } from './format.ts';
import { LogPanel } from './log-panel.tsx';
import { Members } from './members.tsx';
import { ClientOperations, OperationTrails } from './operations.tsx';
import { States } from './states.tsx';
import { UserMembers } from './user-members.tsx';

export interface PanelProps {
  readonly model: RunModel;
  readonly position: Position;
  /** An event may belong to several operations. `operation` is the id of the one that is meant. */
  readonly onSelect: (position: Position, operation?: number) => void;
}

/** Each click that selects an event makes a new such object. */
export interface Click {
  readonly operation: number | undefined;
}

/** Scrolls the panel to the trail of the clicked operation, or else to the event's first trail. */
function revealTrail({ operation }: Click): void {
  const wanted = operation === undefined ? '.trail' : `.trail[data-operation="${operation}"]`;
  const trail = document.querySelector(wanted);
  // If the trail is taller than the panel, its heading matters most.
  for (const part of [trail, trail?.firstElementChild]) part?.scrollIntoView({ block: 'nearest' });
}

export function Panel({ click, ...props }: PanelProps & { readonly click: Click | null }) {
  const { model, position } = props;
  useLayoutEffect(() => {
    if (click !== null) revealTrail(click);
  }, [click]);
  const states = model.timeline.at(position);
  const before = model.timeline.at(position - 1);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: with the focus, keys can scroll the panel.
    <aside class="panel" aria-label="Selected event" tabIndex={0}>
      {position === model.violation && (
        <States comparisons={model.run.recording.header.diagnosis?.states ?? []} />
      )}
      <EventDetails {...props} />
      <OperationTrails {...props} />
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

function Steps(props: PanelProps) {
  const { steps } = props.model;
  const lines = useMemo(() => [...steps].map(([position, text]) => ({ position, text })), [steps]);
  if (lines.length === 0) return null;
  return (
    <section class="steps">
      <h2>What mattered</h2>
      <EventList {...props} lines={lines} />
    </section>
  );
}

function Milestones(props: PanelProps) {
  const { milestones } = props.model;
  if (milestones.length === 0) return null;
  return (
    <section class="milestones">
      <h2>
        Faults and elections <span class="count">{milestones.length}</span>
      </h2>
      <EventList {...props} lines={milestones} />
    </section>
  );
}
