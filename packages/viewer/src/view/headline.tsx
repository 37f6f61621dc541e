/** The headline: verdict, violation, likely cause and rule, with tabs if there are several runs. */
import type { RecordingHeader } from '../../../../sim/src/index.ts';
import type { Report } from '../report.ts';
import { Prose } from './prose.tsx';

const VERDICTS: Record<RecordingHeader['verdict'], string> = {
  pass: 'no rule was broken',
  violation: 'safety violation',
  liveness: 'liveness violation',
  inconclusive: 'inconclusive',
  mistake: 'a mistake in the config',
  error: 'seedraft itself failed',
};

export function Headline(props: {
  readonly report: Report;
  readonly chosen: number;
  readonly onChoose: (run: number) => void;
  readonly onHelp?: () => void;
  /** What is wrong with the link that has opened the page. */
  readonly problem?: string | undefined;
}) {
  const { report, chosen, onChoose, onHelp, problem } = props;
  const run = report.runs[chosen]!;
  const { header } = run.recording;
  const isBroken = run.rule !== null;
  // A scenario that should have failed is not a finding about the cluster.
  const verdict = header.rule === 'EXPECT' ? 'not as expected' : VERDICTS[header.verdict];
  const { headline = header.sentence ?? header.reason ?? 'Every rule held.', details = [] } =
    header.diagnosis ?? {};
  return (
    <header class="headline">
      <div class="titles">
        <h1>
          <span class={isBroken ? 'verdict broken' : 'verdict'}>{verdict}</span>
          {header.scenario}, seed {header.seed}
        </h1>
        <Tabs report={report} chosen={chosen} onChoose={onChoose} />
        {onHelp && (
          <button type="button" class="help-button" onClick={onHelp} aria-label="Keys and legend">
            ?
          </button>
        )}
      </div>
      <p class="sentence">
        <Prose text={headline} message={header.sentence} />
      </p>
      {details.map((detail) => (
        <p key={detail} class="cause">
          <Prose text={detail} message={header.sentence} />
        </p>
      ))}
      {run.rule !== null && (
        <p class="rule">
          <b>{`${run.rule.id} ${run.rule.name}`.trimEnd()}</b>: <Prose text={run.rule.definition} />
        </p>
      )}
      {problem !== undefined && (
        <p class="bad-link" role="alert">
          {problem}
        </p>
      )}
    </header>
  );
}

function Tabs(props: {
  readonly report: Report;
  readonly chosen: number;
  readonly onChoose: (run: number) => void;
}) {
  const { report, chosen, onChoose } = props;
  return (
    <div class="tabs" role="tablist" aria-label="Runs">
      {report.runs.map(({ name, recording }, n) => (
        <button
          key={name}
          type="button"
          role="tab"
          class="tab"
          aria-selected={n === chosen}
          onClick={() => onChoose(n)}
        >
          {name} <span class="count">{recording.header.eventCount} events</span>
        </button>
      ))}
    </div>
  );
}
