/**
 * The drawn part of the diagram: bands of role and term, faults, operations, messages, and a mark
 * for each event.
 */
import type { Layout, PlacedArrow } from '../model/layout.ts';
import { rowFrom } from '../model/layout.ts';
import { invocationText, resultText } from '../model/operations.ts';
import type { Band, Position, RunModel } from '../model/run-model.ts';
import { Arrow } from './arrow.tsx';
import { eventLabel, hueOf, px, roleText, statusLabel, termHue } from './format.ts';
import { type Geometry, HALF_BAND } from './geometry.ts';
import { type SetTooltip, tooltipHandlers } from './tooltip.tsx';

interface Props {
  readonly model: RunModel;
  readonly layout: Layout;
  readonly geometry: Geometry;
  readonly first: number;
  readonly last: number;
  readonly now: number;
  readonly setTooltip: SetTooltip;
  readonly onSelect: (position: Position, operation?: number) => void;
}

export function Lanes(props: Props) {
  const { model, layout, geometry, first, last, now, setTooltip, onSelect } = props;
  const arrows = layout.arrowsIn(first, last);
  const height = Math.max(0, geometry.top(last + 1) - geometry.top(first));
  return (
    <svg
      class="lanes"
      aria-hidden="true"
      width={geometry.textFrom}
      height={height}
      viewBox={`0 ${geometry.top(first)} ${geometry.textFrom} ${height}`}
      style={{ top: px(geometry.top(first)) }}
    >
      <Patterns />
      {geometry.columns.map(({ kind, x }) => (
        <line
          key={x}
          class={`lane ${kind}`}
          x1={x}
          x2={x}
          y1={geometry.top(first)}
          y2={geometry.top(last + 1)}
        />
      ))}
      <Bands {...props} />
      <Faults {...props} />
      <Operations {...props} />
      <Transactions {...props} />
      <g class="arrows">
        {arrows.map((arrow) => (
          <Arrow
            key={arrow.message.id}
            {...{ arrow, geometry, setTooltip }}
            hue={hueOf(arrow.message, model.run.recording.header)}
            isNow={arrow.from === now || (arrow.delivery === 'delivered' && arrow.to === now)}
            onSelect={() => onSelect(layout.rows[targetOf(arrow)] ?? 0)}
          />
        ))}
      </g>
      <Marks {...props} />
    </svg>
  );
}

const targetOf = ({ delivery, from, to }: PlacedArrow): number =>
  delivery === 'delivered' ? to : from;

/** Roles and downtimes differ by pattern, not by colour. */
function Patterns() {
  return (
    <defs>
      <pattern id="candidate" width="6" height="6" patternUnits="userSpaceOnUse">
        <path class="hatch" d="M-1 7L7 -1M-1 1L1 -1M5 7L7 5" />
      </pattern>
      <pattern id="paused" width="5" height="5" patternUnits="userSpaceOnUse">
        <circle class="dot" cx="2.5" cy="2.5" r="1.1" />
      </pattern>
    </defs>
  );
}

interface PositionRange {
  readonly from: Position;
  readonly to: Position;
}

/** The pixels of positions [from, to), or null if they are not visible. */
function spanOf(
  { from, to }: PositionRange,
  { layout, geometry, first, last }: Props,
): [y: number, h: number] | null {
  if (to <= layout.rows[first]! || from > layout.rows[last]!) return null;
  const [start, end] = [rowFrom(layout, from), rowFrom(layout, to)];
  if (end <= start) return null;
  const top = geometry.top(Math.max(start, first - 1));
  return [top, geometry.top(Math.min(end, last + 2)) - top];
}

function Bands(props: Props) {
  const { model, layout, geometry } = props;
  return (
    <g class="bands">
      {layout.lanes.flatMap(({ name }) =>
        (model.bands.get(name) ?? []).map((band) => (
          <BandMark key={`${name} ${band.from}`} x={geometry.x(name)} band={band} all={props} />
        )),
      )}
    </g>
  );
}

function BandMark({
  x,
  band,
  all,
}: {
  readonly x: number;
  readonly band: Band;
  readonly all: Props;
}) {
  const span = spanOf(band, all);
  if (span === null) return null;
  const [y, height] = span;
  const { header } = all.model.run.recording;
  const start = rowFrom(all.layout, band.from);
  const box = { x: x - HALF_BAND, y, width: 2 * HALF_BAND, height };
  const role = roleText(band);
  const isHatched = role.endsWith('candidate') || role === 'paused';
  return (
    <>
      <rect class={`band ${role}`} fill={termHue(band.term, header)} {...box} rx="3" />
      {isHatched && (
        <rect
          class="over"
          {...box}
          rx="3"
          fill={`url(#${role === 'paused' ? role : 'candidate'})`}
        />
      )}
      <text class="band-label" x={x + HALF_BAND + 3} y={all.geometry.middle(start) + 3}>
        {statusLabel(band, all.geometry.isNarrow, header)}
      </text>
    </>
  );
}

function Faults(props: Props) {
  const { model, geometry, setTooltip } = props;
  return (
    <g class="faults">
      {model.faults.map(({ fault, from, to, column }) => {
        const span = spanOf({ from, to: to + 1 }, props);
        if (span === null) return null;
        const end = from === to ? '' : `The fault lasts from event ${from} to event ${to}.`;
        return (
          <rect
            key={`${from} ${fault.sentence}`}
            class={from === to ? 'fault moment' : 'fault'}
            x={geometry.faultX(column)}
            y={span[0] + 3}
            width="6"
            height={span[1] - 6}
            rx="2"
            {...tooltipHandlers(setTooltip, fault.name, [fault.sentence, end].filter(Boolean))}
          />
        );
      })}
    </g>
  );
}

/** In a column that several lanes share, only the bars at the selected event would be readable. */
function isDrawn(lane: string, { geometry }: Props, isAtSelected: () => boolean): boolean {
  const column = geometry.columnOf(lane);
  return column !== undefined && (column.lanes.length === 1 || isAtSelected());
}

function Operations(props: Props) {
  const { model, layout, geometry, now, setTooltip, onSelect } = props;
  return (
    <g class="operations">
      {model.operations.map(({ operation, from, to, trail }) => {
        const span = spanOf({ from, to: to + 1 }, props);
        if (span === null) return null;
        if (!isDrawn(operation.client, props, () => trail.includes(layout.rows[now]!))) return null;
        const x = geometry.x(operation.client);
        const lines = [invocationText(operation, 300), resultText(operation, 300)];
        return (
          // biome-ignore lint/a11y/noStaticElementInteractions: the panel has equivalent buttons.
          <g
            key={operation.id}
            onClick={() => onSelect(from, operation.id)}
            {...tooltipHandlers(setTooltip, `operation ${operation.id}`, lines)}
          >
            <rect
              class={`operation ${operation.outcome}`}
              x={x - 8}
              y={span[0] + 2}
              width="16"
              height={span[1] - 4}
              rx="4"
            />
            <text
              class="operation-label"
              x={x + 11}
              y={geometry.middle(rowFrom(props.layout, from)) + 3}
            >
              {operation.f}
            </text>
          </g>
        );
      })}
    </g>
  );
}

function Transactions(props: Props) {
  const { model, layout, geometry, now, setTooltip } = props;
  const busy = model.connections.lanesAt.get(layout.rows[now]!) ?? [];
  return (
    <g class="transactions">
      {model.connections.transactions.map(({ lane, number, first: from, last: to }) => {
        const span = spanOf({ from, to: to + 1 }, props);
        if (span === null || !isDrawn(lane, props, () => busy.includes(lane))) return null;
        const x = geometry.x(lane);
        return (
          <g
            key={number}
            {...tooltipHandlers(setTooltip, `transaction ${number}`, [`on connection ${lane}`])}
          >
            <rect
              class="operation ok"
              x={x - 8}
              y={span[0] + 2}
              width="16"
              height={span[1] - 4}
              rx="4"
            />
            <text class="operation-label" x={x + 10} y={geometry.middle(rowFrom(layout, from)) + 3}>
              {number}
            </text>
          </g>
        );
      })}
    </g>
  );
}

const STAR = 'M0-9L2.6-3.2 8.9-2.6 4.1 1.6 5.6 7.8 0 4.4-5.6 7.8-4.1 1.6-8.9-2.6-2.6-3.2Z';

function Marks({ model, layout, geometry, first, last, setTooltip, onSelect }: Props) {
  const { header } = model.run.recording;
  return (
    <g class="marks">
      {layout.rows.slice(first, last + 1).map((position, n) => {
        const event = model.events[position];
        if (event === undefined) return null;
        const lane = model.connections.lanesAt.get(event.number)?.[0] ?? event.where;
        const [x, y] = [geometry.x(lane), geometry.middle(first + n)];
        const isPast = model.past.has(position) ? 'past' : '';
        const isInteresting = model.interesting.has(position);
        const lines = event.did.map(({ line }) => line);
        const why = model.steps.get(position);
        const hover = {
          ...tooltipHandlers(
            setTooltip,
            eventLabel(event, header),
            why === undefined ? lines : [why, ...lines],
          ),
          onClick: () => onSelect(position),
        };
        if (position === model.violation) {
          return (
            <path
              key={position}
              class="mark violation"
              d={STAR}
              transform={`translate(${x} ${y})`}
              {...hover}
            />
          );
        }
        const isDown = event.did.some(
          ({ type, member }) => type === 'down' && member === event.where,
        );
        if (isDown || event.kind === 'Crash') {
          return (
            <path
              key={position}
              class={`mark crash ${isPast}`}
              d={`M${x - 5} ${y - 5}L${x + 5} ${y + 5}M${x + 5} ${y - 5}L${x - 5} ${y + 5}`}
              {...hover}
            />
          );
        }
        return (
          <circle
            key={position}
            class={`mark ${event.kind} ${isPast} ${isInteresting ? 'interesting' : ''}`}
            cx={x}
            cy={y}
            r={isInteresting ? 5 : 3.5}
            {...hover}
          />
        );
      })}
    </g>
  );
}
