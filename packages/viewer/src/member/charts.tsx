/**
 * Figures of the last minutes, each as a line; the value under the pointer is told instead of the
 * newest.
 */
import { useState } from 'preact/hooks';
import type { Sample } from './cluster-report.ts';
import { bytes, count, duration } from './words.ts';

interface Figure {
  readonly title: string;
  readonly of: (sample: Sample) => number;
  readonly show: (value: number) => string;
}

const FIGURES: readonly Figure[] = [
  { title: 'entries committed', of: ({ entries }) => entries, show: (n) => `${count(n)}/s` },
  {
    title: 'requests of clients here',
    of: ({ requests }) => requests,
    show: (n) => `${count(n)}/s`,
  },
  {
    title: 'until a write is durable',
    of: ({ writeTime }) => writeTime,
    show: (n) => `${n < 10 ? n.toFixed(1) : Math.round(n)} ms`,
  },
  { title: 'memory of the process', of: ({ memory }) => memory, show: bytes },
];

/** Of the picture's own grid; it is stretched to the place it has. */
const WIDTH = 300;
const HEIGHT = 60;

export function Charts({
  history,
  of,
}: {
  readonly history: readonly Sample[];
  readonly of: string;
}) {
  const [pointed, setPointed] = useState<number | null>(null);
  const first = history[0]!;
  const last = history.at(-1)!;
  const span = Math.max(1, last.at - first.at);
  const shown = pointed === null ? last : nearest(history, first.at + pointed * span);
  return (
    <section class="charts" aria-label={`${of}, the last ${duration(span)}`}>
      <p>
        {of},{' '}
        {pointed === null
          ? `the last ${duration(span)}`
          : `at ${new Date(shown.at).toLocaleTimeString()}`}
      </p>
      {FIGURES.map((figure) => (
        <Chart
          key={figure.title}
          figure={figure}
          history={history}
          shown={shown}
          isPointed={pointed !== null}
          onPoint={setPointed}
        />
      ))}
    </section>
  );
}

function Chart(props: {
  readonly figure: Figure;
  readonly history: readonly Sample[];
  readonly shown: Sample;
  readonly isPointed: boolean;
  readonly onPoint: (share: number | null) => void;
}) {
  const { figure, history, shown, isPointed, onPoint } = props;
  const from = history[0]!.at;
  const span = Math.max(1, history.at(-1)!.at - from);
  const most = Math.max(...history.map(figure.of)) || 1;
  const x = ({ at }: Sample): number => ((at - from) / span) * WIDTH;
  const y = (sample: Sample): number => HEIGHT - (figure.of(sample) / most) * (HEIGHT - 4);
  const line = history.map((sample) => `${x(sample).toFixed(1)},${y(sample).toFixed(1)}`).join(' ');
  const point = (event: PointerEvent): void => {
    const { left, width } = (event.currentTarget as Element).getBoundingClientRect();
    onPoint(Math.min(1, Math.max(0, (event.clientX - left) / width)));
  };
  return (
    <figure>
      <figcaption>
        {figure.title} <b>{figure.show(figure.of(shown))}</b> <small>max {figure.show(most)}</small>
      </figcaption>
      <svg
        viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
        preserveAspectRatio="none"
        role="img"
        aria-label={`${figure.title}: ${figure.show(figure.of(shown))}, max ${figure.show(most)}`}
        onPointerMove={point}
        onPointerLeave={() => onPoint(null)}
      >
        <polygon points={`0,${HEIGHT} ${line} ${WIDTH},${HEIGHT}`} />
        <polyline points={line} />
        {isPointed && <line x1={x(shown)} x2={x(shown)} y1={0} y2={HEIGHT} />}
      </svg>
    </figure>
  );
}

function nearest(history: readonly Sample[], at: number): Sample {
  return history.reduce((best, one) =>
    Math.abs(one.at - at) < Math.abs(best.at - at) ? one : best,
  );
}
