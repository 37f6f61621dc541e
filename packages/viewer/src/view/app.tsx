/**
 * The page: headline, scrubber, diagram and panel. It owns the selected run and event, from which
 * everything else is drawn.
 */
import { useCallback, useEffect, useMemo, useState } from 'preact/hooks';
import { modelOf, type Position, type RunModel } from '../model/run-model.ts';
import { type Filter, filtersOf, movedBy, nextAmong, shownEvents } from '../model/shown-events.ts';
import type { Report } from '../report.ts';
import { readAddress, writeAddress } from './address.ts';
import { Diagram } from './diagram.tsx';
import { Headline } from './headline.tsx';
import { Help } from './help.tsx';
import { History } from './history.tsx';
import { type Actions, useKeys } from './keys.ts';
import { type Click, Panel } from './panel.tsx';
import { Scrubber } from './scrubber.tsx';
import { Tooltip, type TooltipContent } from './tooltip.tsx';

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
  const filters = filtersOf(model);
  const filter =
    filters.find((one) => one === chosen) ?? (model.steps.has(position) ? 'steps' : 'all');
  const shown = useMemo(() => shownEvents(model, filter), [model, filter]);

  // Moves relative to the latest state, since key presses can arrive faster than renders.
  const go = useCallback(
    (next: (from: Position) => Position) =>
      setAddress((now) => ({ run: now.run, event: next(positionIn(model, now.event)) })),
    [model],
  );
  const select = useCallback((to: Position) => go(() => to), [go]);
  // Unlike the keys and the scrubber, a click may scroll the panel.
  const [click, setClick] = useState<Click | null>(null);
  const onClick = useCallback(
    (to: Position, operation?: number) => {
      select(to);
      setClick({ operation });
    },
    [select],
  );

  useEffect(() => {
    if (filter === 'all' && model.steps.size > 0) setFilter('all');
  }, [filter, model]);
  useEffect(() => {
    const onHash = () => setAddress(readAddress(location.hash, report));
    addEventListener('hashchange', onHash);
    return () => removeEventListener('hashchange', onHash);
  }, [report]);
  useEffect(() => {
    if (address.problem === undefined)
      history.replaceState(null, '', writeAddress(run.name, position));
    document.title = `${run.rule?.id ?? run.recording.header.verdict} · ${run.recording.header.scenario}, seed ${run.recording.header.seed}`;
  }, [model, address]);

  const showRun = (next: number) => setAddress({ run: next, event: null });
  const actions: Actions = {
    move: (rows) => go((from) => movedBy(shown, from, rows)),
    jump: (direction) => go((from) => nextAmong(shown, model.interesting, from, direction)),
    violation: () => model.violation !== null && select(model.violation),
    goToEnd: (end) => go((from) => shown.at(end === 'first' ? 0 : -1) ?? from),
    filter: () =>
      setFilter((was) => filters[(filters.indexOf(was ?? filter) + 1) % filters.length]!),
    search: () => document.querySelector<HTMLInputElement>('.search input')?.select(),
    toggleHighlight: () => setHighlighted((was) => !was),
    run: () => showRun((address.run + 1) % report.runs.length),
    help: () => setHelpOpen((was) => !was),
  };
  useKeys(actions, isHelpOpen);

  return (
    <div class="page">
      <Headline
        report={report}
        chosen={address.run}
        onChoose={showRun}
        onHelp={actions.help}
        problem={address.problem}
      />
      <Scrubber model={model} position={position} actions={actions} onSelect={select} />
      <main class="main">
        <div class="drawings">
          <History model={model} onSelect={onClick} />
          <Diagram
            {...{ model, shown, position, isHighlighted, filter }}
            onSelect={onClick}
            onTooltip={setTooltip}
            onFilter={setFilter}
            onHighlight={setHighlighted}
          />
        </div>
        <Panel model={model} position={position} click={click} onSelect={onClick} />
      </main>
      {tooltip !== null && <Tooltip content={tooltip} />}
      {isHelpOpen && <Help header={run.recording.header} onClose={() => setHelpOpen(false)} />}
    </div>
  );
}

function positionIn({ violation }: RunModel, event: number | null): Position {
  return event ?? violation ?? 0;
}
