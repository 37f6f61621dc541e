/** The page of `seedraft dev`: rows, a form for calls, the last finding, effects and the log. */
import { useEffect, useState } from 'preact/hooks';
import { Events } from '../member/events.tsx';
import { Table } from '../member/rows.tsx';
import { CallForm } from './call-form.tsx';
import type { Choice, DevProblem, DevReport } from './dev-report.ts';
import { Effects } from './effects.tsx';
import { act, request } from './request.ts';
import { Tables } from './tables.tsx';

const POLL_INTERVAL_MS = 400;
const CHOICES: Readonly<Record<Choice, string>> = {
  reset: 'Begin with empty tables',
  migrate: 'Migrate the earlier rows again',
  keep: 'Keep the rows as they are',
  restore: 'Return to the rows before the migration',
};
const FUZZ_LIGHTS = { off: '', running: '', passed: 'well', found: 'ill', failed: 'warning' };

/** Polls while the page is visible. The last report stays after an error. */
function useReport(): readonly [DevReport | undefined, string | undefined] {
  const [report, setReport] = useState<DevReport>();
  const [error, setError] = useState<string>();
  useEffect(() => {
    const poll = async (): Promise<void> => {
      if (!document.hidden) {
        const reply = await request('report', {});
        if (reply.result) setReport(reply.result);
        setError(reply.error);
      }
      setTimeout(() => void poll(), POLL_INTERVAL_MS);
    };
    void poll();
  }, []);
  return [report, error];
}

/** The header's light shows the worst news on the page. */
function lightOf({ running, problem, warning, fuzz }: DevReport): string {
  if (running === null || fuzz.status === 'found') return 'ill';
  return problem || warning || fuzz.status === 'failed' ? 'warning' : 'well';
}

export function App() {
  const [report, error] = useReport();
  if (report === undefined) return <p class="lost">{error ?? 'Loading ...'}</p>;
  const { file, apiUrl, problem, warning, fuzz, log, running } = report;
  const light = error ? 'unknown' : lightOf(report);
  return (
    <main class={error ? 'old' : ''}>
      <header>
        <h1>
          <span class={`light ${light}`} aria-hidden="true" />
          {file}
        </h1>
        <p class="faint">
          {running
            ? `The code was loaded at ${new Date(running.since).toLocaleTimeString()}.`
            : 'No code is running.'}{' '}
          The API is at <code>{apiUrl}</code>
        </p>
        {error && (
          <p class="lost" role="alert">
            {error}
          </p>
        )}
      </header>
      {problem && <Problem {...problem} />}
      {warning && <Problem {...warning} />}
      <div class="columns">
        <div>
          {running && <Tables {...running} />}
          <section class={`card ${fuzz.status}`} aria-label="Fuzzing">
            <h2>
              <span class={`light ${FUZZ_LIGHTS[fuzz.status]}`} aria-hidden="true" />
              Fuzzing of the last save
            </h2>
            <pre>{fuzz.text}</pre>
          </section>
          <div class="card log">
            <h2>Log</h2>
            <Events events={log} of={file} />
          </div>
        </div>
        {running && (
          <div>
            <CallForm {...running} />
            <Effects {...running} />
            <section class="card status" aria-label="Status">
              <h2>Status</h2>
              <div class="rows">
                {running.rows?.lines.map((line) => (
                  <p key={line}>{line}</p>
                ))}
                {running.rows?.handlers.rows[0] && <Table {...running.rows.handlers} />}
              </div>
              <ChoiceButton choice="reset" />
            </section>
          </div>
        )}
      </div>
    </main>
  );
}

function Problem({ title, detail, remedy, choices }: DevProblem) {
  return (
    <section class="advice" role="alert">
      <p>
        <b>{title}</b>
      </p>
      <pre>{detail}</pre>
      <p>{remedy}</p>
      <p class="buttons">
        {choices.map((choice) => (
          <ChoiceButton key={choice} choice={choice} />
        ))}
      </p>
    </section>
  );
}

function ChoiceButton({ choice }: { readonly choice: Choice }) {
  const choose = (): void => {
    if (
      choice === 'keep' ||
      confirm(`${CHOICES[choice]}? The current rows are moved to another folder.`)
    )
      void act('choose', { choice });
  };
  return (
    <button type="button" onClick={choose}>
      {CHOICES[choice]}
    </button>
  );
}
