/**
 * The page: headline, scrubber, diagram and panel. It owns the selected run and event, from which
 * everything else is drawn.
 */
import { useCallback, useEffect, useMemo, useState } from 'preact/hooks';
import { type Filter, layoutOf, nextAmong } from '../model/layout.ts';
import { modelOf, type Position, type RunModel } from '../model/run-model.ts';
import type { Report } from '../report.ts';
import { readAddress, writeAddress } from './address.ts';
import { Diagram } from './diagram.tsx';
import { Headline } from './headline.tsx';
import { Help } from './help.tsx';
import { History } from './history.tsx';
import { type Actions, useKeys } from './keys.ts';
import { Panel } from './panel.tsx';
import { Scrubber } from './scrubber.tsx';
import { Tooltip, type TooltipContent } from './tooltip.tsx';

const FILTERS: readonly Filter[] = ['all', 'past', 'steps'];

export function App({ report }: { readonly report: Report }) {
  const [address, setAddress] = useState(() => readAddress(location.hash, report));
  const [chosen, setFilter] = useState<Filter | null>(null);
  const [isHighlighted, setHighlighted] = useState(true);
  const [isHelpOpen, setHelpOpen] = useState(false);
  const [tooltip, setTooltip] = useState<TooltipContent | null>(null);

  const run = report.runs[address.run]!;
  const model = useMemo(() => modelOf(run), [run]);
  const position = positionIn(model, address.event);
  // Until the user chooses, what mattered is shown, unless the selected event is not part of it.
  const filter = chosen ?? (model.steps.has(position) ? 'steps' : 'all');
  const layout = useMemo(() => layoutOf(model, filter), [model, filter]);

  // Moves relative to the latest state, since key presses can arrive faster than renders.
  const go = useCallback(
    (next: (from: Position) => Position) =>
      setAddress((now) => {
        const to = next(positionIn(model, now.event));
        return { run: now.run, event: model.events[to]?.number ?? null };
      }),
    [model],
  );
  const select = useCallback((to: Position) => go(() => to), [go]);

  useEffect(() => {
    if (filter === 'all' && model.steps.size > 0) setFilter('all');
  }, [filter, model]);
  useEffect(() => {
    const onHash = () => setAddress(readAddress(location.hash, report));
    addEventListener('hashchange', onHash);
    return () => removeEventListener('hashchange', onHash);
  }, [report]);
  useEffect(() => {
    const event = model.events[position];
    if (event !== undefined) history.replaceState(null, '', writeAddress(run.name, event.number));
    document.title = `${run.rule?.id ?? run.recording.header.verdict} · ${run.recording.header.scenario}, seed ${run.recording.header.seed}`;
  }, [model, position]);

  const move = (rows: number) =>
    go((from) => {
      const { rows: all } = layout;
      const row = Math.min(Math.max(layout.rowOf(from) + rows, 0), all.length - 1);
      return all[row] ?? from;
    });
  const showRun = (next: number) => setAddress({ run: next, event: null });
  const actions: Actions = {
    move,
    jump: (direction) => go((from) => nextAmong(layout, model.interesting, from, direction)),
    violation: () => model.violation !== null && select(model.violation),
    goToEnd: (end) => go((from) => layout.rows.at(end === 'first' ? 0 : -1) ?? from),
    filter: () => setFilter((was) => nextFilter(was ?? filter)),
    toggleHighlight: () => setHighlighted((was) => !was),
    run: () => showRun((address.run + 1) % report.runs.length),
    help: () => setHelpOpen((was) => !was),
    close: () => setHelpOpen(false),
  };
  useKeys(actions);

  return (
    <div class="page">
      <Headline report={report} chosen={address.run} onChoose={showRun} onHelp={actions.help} />
      <Scrubber model={model} position={position} actions={actions} onSelect={select} />
      <main class="main">
        <div class="drawings">
          <History model={model} onSelect={select} />
          <Diagram
            {...{ model, layout, position, isHighlighted, filter }}
            onSelect={select}
            onTooltip={setTooltip}
            onFilter={setFilter}
            onHighlight={setHighlighted}
          />
        </div>
        <Panel model={model} position={position} onSelect={select} />
      </main>
      {tooltip !== null && <Tooltip content={tooltip} />}
      {isHelpOpen && <Help header={run.recording.header} onClose={actions.close} />}
    </div>
  );
}

function nextFilter(filter: Filter): Filter {
  return FILTERS[(FILTERS.indexOf(filter) + 1) % FILTERS.length]!;
}

/**
 * The position of the event in the address, or of the nearest one before it. Default: the
 * violation, or the first event.
 */
function positionIn({ events, violation, positionOf }: RunModel, event: number | null): Position {
  if (event === null) return violation ?? 0;
  const exact = positionOf(event);
  if (exact !== null) return exact;
  const after = events.findIndex(({ number }) => number > event);
  return Math.max(0, (after < 0 ? events.length : after) - 1);
}
