/**
 * The space-time diagram: a row for each event, a lane for each member and client. Only visible
 * rows are rendered.
 */
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { type Layout, layoutOf } from '../model/layout.ts';
import type { Position, RunModel } from '../model/run-model.ts';
import { type Filter, partAround, rowsOf } from '../model/shown-events.ts';
import { Filters } from './filters.tsx';
import { eventLabel, onTerm, px, statusLabel, timeText } from './format.ts';
import { type Geometry, geometryOf } from './geometry.ts';
import { Lanes } from './lanes.tsx';
import { breakable, Prose } from './prose.tsx';
import { rowText } from './row-text.ts';
import type { SetTooltip } from './tooltip.tsx';

interface Props {
  readonly model: RunModel;
  /** The events that pass the filter. */
  readonly shown: readonly Position[];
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
  const { model, shown, position, filter, isHighlighted, onSelect, onTooltip } = props;
  const part = partAround(shown, position);
  const layout = useMemo(
    () => layoutOf(model, filter, model.events.length === 0 ? [] : rowsOf(shown, part)),
    [model, shown, part.from, part.to, part.extra],
  );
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
        <LaneNames {...{ model, geometry, position }} />
        {part.from > 0 && (
          <OtherPart label="Show earlier events" onClick={() => onSelect(shown[part.from - 1]!)} />
        )}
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
        {part.to < shown.length && (
          <OtherPart label="Show later events" onClick={() => onSelect(shown[part.to]!)} />
        )}
      </div>
    </section>
  );
}

function OtherPart({ label, onClick }: { readonly label: string; readonly onClick: () => void }) {
  return (
    <button type="button" class="other-part" onClick={onClick}>
      {label}
    </button>
  );
}

function range(first: number, last: number): number[] {
  return Array.from({ length: Math.max(0, last - first + 1) }, (_, n) => first + n);
}

/** Keeps the selected event visible, away from the edges. */
function follow(scroller: HTMLDivElement, top: number, bottom: number): void {
  // The names of the lanes cover the top of the scroller, and move the rows down.
  const { scrollTop } = scroller;
  const clientHeight =
    scroller.clientHeight - scroller.querySelector<HTMLElement>('.canvas')!.offsetTop;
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
  readonly geometry: Geometry;
  readonly position: Position;
}) {
  const { model, geometry, position } = props;
  const { header } = model.run.recording;
  const states = model.timeline.at(model.events[position]?.number ?? -1);
  return (
    <div
      class={geometry.uprightNames > 0 ? 'lane-names upright' : 'lane-names'}
      style={{ minWidth: px(geometry.width), minHeight: px(geometry.uprightNames) }}
    >
      <span class="number">event</span>
      <span class="time">{header.isSchedule && !header.protocol ? '' : 'time'}</span>
      {geometry.columns.map(({ name, x, width }) => {
        const state = states.get(name);
        const label = state === undefined ? '' : statusLabel(state, geometry.isNarrow, header);
        return (
          <span
            key={x}
            class="lane-name"
            title={`${name} ${label}`}
            style={{ left: px(x), '--lane': px(width) }}
          >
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
