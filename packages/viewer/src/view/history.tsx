/**
 * An impossible history: a bar for each operation, from its invocation to its answer. Only their
 * order is to scale, since nothing else decides what is linearizable.
 */
import type { HistoryBar } from '../../../../sim/src/index.ts';
import type { PanelProps } from './panel.tsx';

export function History({ model, onSelect }: Omit<PanelProps, 'position'>) {
  const bars = model.run.recording.header.diagnosis?.history ?? [];
  if (bars.length === 0) return null;

  const moments = bars.flatMap(({ invoked, returned }) => [invoked, returned ?? Infinity]);
  const ranks = [...new Set(moments)].sort((one, other) => one - other);
  const percent = (moment: number): number => (100 * ranks.indexOf(moment)) / (ranks.length - 1);
  const select = ({ event }: HistoryBar): void => onSelect(event);
  return (
    <section class="history" aria-label="The impossible history">
      <h2>
        What the clients saw{' '}
        <span class="count">Operations whose bars overlap may take effect in any order.</span>
      </h2>
      <ol>
        {bars.map((bar) => {
          const { client, text, invoked, returned, isFailing } = bar;
          const [from, to] = [percent(invoked), percent(returned ?? Infinity)];
          return (
            <li key={invoked} class={isFailing ? 'failing' : ''}>
              <button type="button" title={text} onClick={() => select(bar)}>
                <span class="call">
                  {isFailing && <span class="star">★ </span>}
                  <b>{client}</b> <code>{text}</code>
                </span>
                <span class="span">
                  <span
                    class={returned === null ? 'bar open' : 'bar'}
                    style={{ marginLeft: `${from}%`, width: `${to - from}%` }}
                  />
                </span>
              </button>
            </li>
          );
        })}
      </ol>
    </section>
  );
}
