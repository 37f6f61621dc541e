/** A list of lines that each link to an event. A long list scrolls to the selected event. */
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import type { Milestone } from '../model/milestones.ts';
import { EventLink } from './event-link.tsx';
import type { PanelProps } from './panel.tsx';
import { Prose } from './prose.tsx';

export function EventList(props: PanelProps & { readonly lines: readonly Milestone[] }) {
  const { lines, position, onSelect } = props;
  const reached = lines.findLastIndex((line) => line.position <= position);
  const isAtLine = lines[reached]?.position === position;
  const list = useRef<HTMLOListElement>(null);
  useLayoutEffect(() => reveal(list.current!, reached), [lines, reached]);
  // Memoized, since a run can have thousands of lines, and most moves change none of them.
  const items = useMemo(
    () =>
      lines.map(({ position: at, text }, index) => (
        <li key={index} class={at > position ? 'later' : at === position ? 'now' : ''}>
          <EventLink to={at} onSelect={onSelect} />
          <span>
            <Prose text={text} />
          </span>
        </li>
      )),
    [lines, reached, isAtLine, onSelect],
  );
  return (
    <ol class="moments" ref={list}>
      {items}
    </ol>
  );
}

/** Scrolls only the list. `scrollIntoView` would also scroll the panel. */
function reveal(list: HTMLElement, index: number): void {
  const { offsetTop = 0, offsetHeight = 0 } = (list.children[index] ?? {}) as Partial<HTMLElement>;
  const { scrollTop, clientHeight } = list;
  if (offsetTop < scrollTop || offsetTop + offsetHeight > scrollTop + clientHeight)
    list.scrollTop = offsetTop - clientHeight / 2;
}
