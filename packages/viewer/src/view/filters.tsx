/** The bar above the diagram: the filters, the search, and the highlighting of the causal past. */
import { useMemo, useState } from 'preact/hooks';
import type { Position, RunModel } from '../model/run-model.ts';
import { type Filter, filtersOf } from '../model/shown-events.ts';
import { search } from './search.ts';

interface Props {
  readonly model: RunModel;
  readonly position: Position;
  readonly filter: Filter;
  readonly isHighlighted: boolean;
  readonly onSelect: (position: Position) => void;
  readonly onFilter: (filter: Filter) => void;
  readonly onHighlight: (isHighlighted: boolean) => void;
}

const FILTER_LABELS: Readonly<Record<Filter, string>> = {
  all: 'all events',
  past: 'what the violation follows from',
  steps: 'what mattered',
};

export function Filters(props: Props) {
  const { model, filter, isHighlighted, onFilter, onHighlight } = props;
  const { events, past, steps } = model;
  const counts: Record<Filter, number> = { all: events.length, past: past.size, steps: steps.size };
  return (
    <section class="filters" aria-label="Which events are shown">
      {filtersOf(model).map((one) => (
        <label key={one}>
          <input
            type="radio"
            name="filter"
            checked={one === filter}
            onChange={() => onFilter(one)}
          />
          {FILTER_LABELS[one]} <span class="count">{counts[one]}</span>
        </label>
      ))}
      {past.size > 0 && (
        <label>
          <input
            type="checkbox"
            checked={isHighlighted}
            onChange={({ currentTarget }) => onHighlight(currentTarget.checked)}
          />
          highlight the causal past
        </label>
      )}
      {events.length === 0 && <span>This run has no events.</span>}
      <Search {...props} />
    </section>
  );
}

/** Searches all events of the run, whatever the filter. The search wraps around at both ends. */
function Search({ model, position, onSelect }: Props) {
  const [query, setQuery] = useState('');
  const found = useMemo(() => search(model, query), [model, query]);
  const onKeyDown = ({ key, shiftKey, currentTarget }: KeyboardEvent): void => {
    if (key === 'Escape') (currentTarget as HTMLElement).blur();
    if (key !== 'Enter') return;
    const next = shiftKey
      ? (found.findLast((one) => one < position) ?? found.at(-1))
      : (found.find((one) => one > position) ?? found[0]);
    if (next !== undefined) onSelect(next);
  };
  return (
    <search class="search">
      <output class="count">{query.trim() !== '' && foundText(found, position)}</output>
      <input
        type="search"
        aria-label="Search the events"
        placeholder="Search text or #event"
        title="Enter goes to the next match, and Shift+Enter to the previous match."
        value={query}
        onInput={({ currentTarget }) => setQuery(currentTarget.value)}
        onKeyDown={onKeyDown}
      />
    </search>
  );
}

function foundText(found: readonly Position[], selected: Position): string {
  const index = found.indexOf(selected);
  if (index >= 0) return `${index + 1} of ${found.length}`;
  return found.length === 1 ? '1 match' : `${found.length} matches`;
}
