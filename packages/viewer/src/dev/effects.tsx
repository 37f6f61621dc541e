import type { RunningReport } from './dev-report.ts';
import { act } from './request.ts';

/** Lists the effects that run or wait for a retry. */
export function Effects({ effects }: RunningReport) {
  return (
    <section class="card" aria-label="Effects">
      <h2>Effects</h2>
      {effects.length === 0 && <p class="faint">No effect is running or waiting.</p>}
      {effects.map(({ key, name, input, failures, error }) => (
        <article key={key}>
          <pre>
            <b>{name}</b> {input}
          </pre>
          {failures > 0 && (
            <p class="failure">
              Attempt {failures} failed: {error}
            </p>
          )}
          <div class="buttons">
            <button
              type="button"
              disabled={failures === 0}
              onClick={() => void act('effect', { verb: 'retry', key })}
            >
              Retry now
            </button>
            <button type="button" onClick={() => void act('effect', { verb: 'drop', key })}>
              Drop
            </button>
          </div>
        </article>
      ))}
    </section>
  );
}
