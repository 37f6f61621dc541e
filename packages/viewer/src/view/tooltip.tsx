/** The tooltip. */
import { px } from './format.ts';
import { Prose } from './prose.tsx';

export interface TooltipContent {
  readonly x: number;
  readonly y: number;
  readonly title: string;
  readonly lines: readonly string[];
}

export type SetTooltip = (content: TooltipContent | null) => void;

/** Event handlers for an element with a tooltip. */
export function tooltipHandlers(setTooltip: SetTooltip, title: string, lines: readonly string[]) {
  return {
    onMouseMove: ({ clientX: x, clientY: y }: MouseEvent) => setTooltip({ x, y, title, lines }),
    onMouseLeave: () => setTooltip(null),
  };
}

const WIDTH = 420;

export function Tooltip({ content }: { readonly content: TooltipContent }) {
  const left = Math.max(4, Math.min(content.x + 14, innerWidth - WIDTH - 8));
  const isLow = content.y > innerHeight * 0.7;
  const position = isLow
    ? { bottom: px(innerHeight - content.y + 10) }
    : { top: px(content.y + 14) };
  return (
    <div
      class="tooltip"
      role="tooltip"
      style={{ left: px(left), maxWidth: px(WIDTH), ...position }}
    >
      <b>{content.title}</b>
      {content.lines.map((line) => (
        <div key={line}>
          <Prose text={line} />
        </div>
      ))}
    </div>
  );
}
