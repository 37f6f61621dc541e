/**
 * A message as an arrow between lanes. A lost one stops halfway and is crossed out; a reply is
 * dashed.
 */
import { linkWaitText } from '../../../../sim/src/index.ts';
import { endsOf } from '../model/connections.ts';
import type { PlacedArrow } from '../model/layout.ts';
import { fateText, isReply, messageTitle } from './format.ts';
import type { Geometry } from './geometry.ts';
import { type SetTooltip, tooltipHandlers } from './tooltip.tsx';

interface Props {
  readonly arrow: PlacedArrow;
  readonly geometry: Geometry;
  /** The name of the arrow's colour, from `hueOf`. */
  readonly hue: string;
  /** Sent or received at the selected event. */
  readonly isNow: boolean;
  readonly setTooltip: SetTooltip;
  readonly onSelect: () => void;
}

/** The fraction of its full length at which the arrow of a lost message ends. */
const LOST_AFTER = 0.55;
/** Space left for the mark of an event, in pixels. */
const GAP = 6;
/** Length of an arrowhead, in pixels. */
const HEAD = 7;
/** A label stands this far above its event, and so clears the label of a role that begins there. */
const LABEL_RISE = 8;

export function Arrow({ arrow, geometry, hue, isNow, setTooltip, onSelect }: Props) {
  const { message, from, to, delivery, isPast } = arrow;
  const [sender, receiver] = endsOf(message);
  const start = {
    x: geometry.x(sender),
    y: arrow.hidden === 'sending' ? geometry.top(from + 1) : geometry.middle(from),
  };
  const goal = {
    x: geometry.x(receiver),
    y: arrow.hidden === 'delivery' ? geometry.top(to + 1) : geometry.middle(to),
  };
  const isStub = delivery !== 'delivered' && to === from + 1;
  const end = isStub ? between(start, goal, LOST_AFTER) : between(start, goal, 1, GAP);
  const line = `M${start.x} ${start.y}L${round(end.x)} ${round(end.y)}`;

  const classes = [
    'arrow',
    hue,
    delivery,
    isReply(message) && 'reply',
    isPast && 'past',
    isNow && 'now',
    message.isCopy && 'copy',
  ];
  const lines = [message.detail, linkWaitText(message.facts).trim(), fateText(message)].filter(
    (text) => text !== '',
  );
  return (
    <g
      class={classes.filter(Boolean).join(' ')}
      data-type={message.type}
      style={{ '--hue': `var(--${hue})` }}
    >
      <path class="line" d={line} />
      {delivery === 'delivered' && <path class="head" d={headAt(start, end)} />}
      {delivery === 'lost' && <path class="cross" d={crossAt(end)} />}
      {delivery === 'flying' && <circle class="open" cx={end.x} cy={end.y} r="3" />}
      {arrow.isLabelled && (
        <text
          class="arrow-label"
          x={end.x + (start.x < end.x ? -9 : 9)}
          y={isStub ? end.y - 4 : goal.y - LABEL_RISE}
          text-anchor={start.x < end.x ? 'end' : 'start'}
        >
          {message.type.replace(/^ClientRe/, 're')}
        </text>
      )}
      {/* biome-ignore lint/a11y/noStaticElementInteractions: the panel has equivalent buttons. */}
      <path
        class="hit"
        d={line}
        onClick={onSelect}
        {...tooltipHandlers(setTooltip, messageTitle(message), lines)}
      />
    </g>
  );
}

interface Point {
  readonly x: number;
  readonly y: number;
}

const round = (n: number): number => Math.round(n * 10) / 10;

/**
 * Returns the point at the fraction `share` of the line from `start` to `goal`, less `gap` pixels.
 */
function between(start: Point, goal: Point, share: number, gap = 0): Point {
  const [dx, dy] = [goal.x - start.x, goal.y - start.y];
  const length = Math.hypot(dx, dy) || 1;
  const part = Math.max(0, (length * share - gap) / length);
  return { x: start.x + dx * part, y: start.y + dy * part };
}

function headAt(start: Point, end: Point): string {
  const length = Math.hypot(end.x - start.x, end.y - start.y) || 1;
  const [ux, uy] = [(end.x - start.x) / length, (end.y - start.y) / length];
  const [bx, by] = [end.x - ux * HEAD, end.y - uy * HEAD];
  const [wx, wy] = [-uy * 3.2, ux * 3.2];
  return `M${round(end.x)} ${round(end.y)}L${round(bx + wx)} ${round(by + wy)}L${round(bx - wx)} ${round(by - wy)}Z`;
}

function crossAt({ x, y }: Point): string {
  const [left, right, top, low] = [x - 4.5, x + 4.5, y - 4.5, y + 4.5].map(round);
  return `M${left} ${top}L${right} ${low}M${left} ${low}L${right} ${top}`;
}
