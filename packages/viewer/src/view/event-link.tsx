import type { Position } from '../model/run-model.ts';

/** A button that selects an event. It shows the event's number, unless it has a `label`. */
export function EventLink(props: {
  readonly to: Position;
  readonly onSelect: (position: Position) => void;
  readonly label?: string;
}) {
  const { to, onSelect, label = `#${to}` } = props;
  return (
    <button type="button" class="moment-link" onClick={() => onSelect(to)}>
      {label}
    </button>
  );
}
