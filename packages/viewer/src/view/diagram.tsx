/**
 * The space-time diagram: a row for each event, a lane for each member and client. Only visible
 * rows are rendered.
 */
import type { TargetedEvent } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Filter, Layout } from '../model/layout.ts';
import type { Position, RunModel } from '../model/run-model.ts';
import { eventLabel, onTerm, px, statusLabel, timeText } from './format.ts';
import { type Geometry, geometryOf } from './geometry.ts';
import { Lanes } from './lanes.tsx';
import { breakable, Prose } from './prose.tsx';
import { rowText } from './row-text.ts';
import type { SetTooltip } from './tooltip.tsx';

interface Props {
  readonly model: RunModel;
  readonly layout: Layout;
  readonly position: Position;
  readonly isHighlighted: boolean;
  readonly filter: Filter;
  readonly onSelect: (position: Position) => void;
  readonly onTooltip: SetTooltip;
  readonly onFilter: (filter: Filter) => void;
  readonly onHighlight: (isHighlighted: boolean) => void;
}

/** Rows rendered beyond each edge. */
const OVERSCAN = 12;

/** The visible part of the diagram. */
interface Viewport {
  readonly top: number;
  readonly height: number;
  readonly width: number;
}

export function Diagram(props: Props) {
  const { model, layout, position, isHighlighted, onSelect, onTooltip } = props;
  const scroller = useRef<HTMLDivElement>(null);
  const [viewport, setViewport] = useState<Viewport>({ top: 0, height: 600, width: 900 });
  const measure = () => {
    const { scrollTop = 0, clientHeight = 0, clientWidth = 0 } = scroller.current ?? {};
    setViewport({ top: scrollTop, height: clientHeight, width: clientWidth });
  };
  useEffect(() => {
    const sizes = new ResizeObserver(measure);
    sizes.observe(scroller.current!);
    return () => sizes.disconnect();
  }, []);

  const geometry = useMemo(
    () => geometryOf(model, layout, viewport.width),
    [model, layout, viewport.width],
  );
  const row = layout.rowOf(position);
  useLayoutEffect(
    () => follow(scroller.current!, geometry.top(row), geometry.top(row + 1)),
    [geometry, row],
  );

  const first = Math.max(0, geometry.rowAt(viewport.top) - OVERSCAN);
  const last = Math.min(
    layout.rows.length - 1,
    geometry.rowAt(viewport.top + viewport.height) + OVERSCAN,
  );
  return (
    <section
      class={isHighlighted && model.past.size > 0 ? 'diagram lit' : 'diagram'}
      aria-label="The run"
    >
      <Filters {...props} />
      <div
        class="scroller"
        ref={scroller}
        onScroll={measure}
        tabIndex={0}
        role="listbox"
        aria-label="Events"
      >
        <LaneNames {...{ model, layout, geometry, position }} />
        <div
          class="canvas"
          style={{ height: px(geometry.top(layout.rows.length)), minWidth: px(geometry.width) }}
        >
          {range(first, last).map((n) => (
            <EventRow
              key={n}
              {...{ model, layout, geometry, onSelect }}
              row={n}
              isNow={n === row}
            />
          ))}
          <Lanes
            {...{ model, layout, geometry, first, last, onSelect }}
            now={row}
            setTooltip={onTooltip}
          />
        </div>
      </div>
    </section>
  );
}

function range(first: number, last: number): number[] {
  return Array.from({ length: Math.max(0, last - first + 1) }, (_, n) => first + n);
}

/** Keeps the selected event visible, away from the edges. */
function follow(scroller: HTMLDivElement, top: number, bottom: number): void {
  const { scrollTop, clientHeight } = scroller;
  const margin = clientHeight / 5;
  const isHigh = top < scrollTop + margin;
  const isLow = bottom > scrollTop + clientHeight - margin;
  if (!isHigh && !isLow) return;
  const isFar = top < scrollTop || top > scrollTop + clientHeight;
  if (isFar) scroller.scrollTop = top - clientHeight / 2;
  else scroller.scrollTop = isHigh ? top - margin : bottom + margin - clientHeight;
}

interface RowProps {
  readonly model: RunModel;
  readonly layout: Layout;
  readonly geometry: Geometry;
  readonly row: number;
  readonly isNow: boolean;
  readonly onSelect: (position: Position) => void;
}

function EventRow({ model, layout, geometry, row, isNow, onSelect }: RowProps) {
  const position = layout.rows[row]!;
  const event = model.events[position]!;
  const { header } = model.run.recording;
  const { why, what, details } = rowText(model, layout, position);
  const marks = [
    'row',
    isNow && 'now',
    position === model.violation && 'violation',
    model.past.has(position) && 'past',
    model.interesting.has(position) && 'interesting',
  ];
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents: the page handles the keys globally.
    // biome-ignore lint/a11y/useFocusableInteractive: the list has the focus.
    <div
      class={marks.filter(Boolean).join(' ')}
      role="option"
      aria-selected={isNow}
      aria-label={eventLabel(event, header)}
      style={{ top: px(geometry.top(row)), height: px(geometry.top(row + 1) - geometry.top(row)) }}
      onClick={() => onSelect(position)}
    >
      <span class="number">{event.number}</span>
      <span class="time">{timeText(event.time, header)}</span>
      <span class="what" style={{ left: px(geometry.textFrom) }}>
        {why !== '' && (
          <b class="why">
            <Prose text={why} />{' '}
          </b>
        )}
        {breakable(what)}
        {details.map((line) => (
          <i key={line}>
            <Prose text={line} />
          </i>
        ))}
      </span>
    </div>
  );
}

/** The names above the lanes, with role and term at the selected event. */
function LaneNames(props: {
  readonly model: RunModel;
  readonly layout: Layout;
  readonly geometry: Geometry;
  readonly position: Position;
}) {
  const { model, layout, geometry, position } = props;
  const { header } = model.run.recording;
  const states = model.timeline.at(model.events[position]?.number ?? -1);
  return (
    <div class="lane-names" style={{ minWidth: px(geometry.width) }}>
      <span class="number">event</span>
      <span class="time">{header.isSchedule && !header.protocol ? '' : 'time'}</span>
      {layout.lanes.map(({ name }) => {
        const state = states.get(name);
        const label = state === undefined ? '' : statusLabel(state, geometry.isNarrow, header);
        return (
          <span key={name} class="lane-name" style={{ left: px(geometry.x(name)) }}>
            <b>{name}</b>
            {state !== undefined && label !== '' && (
              <small style={onTerm(state.term, header)}>{label}</small>
            )}
          </span>
        );
      })}
    </div>
  );
}

const FILTER_LABELS: Readonly<Record<Filter, string>> = {
  all: 'all events',
  past: 'what the violation follows from',
  steps: 'what mattered',
};

function Filters({ model, layout, filter, isHighlighted, onFilter, onHighlight }: Props) {
  const { events, past, steps } = model;
  const counts: Record<Filter, number> = { all: events.length, past: past.size, steps: steps.size };
  const choose = ({ currentTarget }: TargetedEvent<HTMLInputElement>) =>
    onFilter(currentTarget.value as Filter);
  return (
    <form class="filters" aria-label="Which events are shown">
      {(Object.keys(FILTER_LABELS) as Filter[])
        .filter((one) => one === 'all' || counts[one] > 0)
        .map((one) => (
          <label key={one}>
            <input
              type="radio"
              name="filter"
              value={one}
              checked={one === filter}
              onChange={choose}
            />
            {FILTER_LABELS[one]} <span class="count">{counts[one]}</span>
          </label>
        ))}
      {past.size > 0 && (
        <label class="light">
          <input
            type="checkbox"
            checked={isHighlighted}
            onChange={({ currentTarget }) => onHighlight(currentTarget.checked)}
          />
          highlight the causal past
        </label>
      )}
      {layout.rows.length === 0 && <span>Nothing to show here.</span>}
    </form>
  );
}
