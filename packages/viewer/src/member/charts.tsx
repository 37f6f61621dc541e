/** Line charts of recent metrics. Each shows the latest value, or the one under the pointer. */
import { useState } from 'preact/hooks';
import type { Sample } from './cluster-report.ts';
import { bytes, count, duration } from './format.ts';

interface Metric {
  readonly title: string;
  readonly of: (sample: Sample) => number;
  readonly show: (value: number) => string;
}

const METRICS: readonly Metric[] = [
  { title: 'entries committed', of: ({ entries }) => entries, show: (n) => `${count(n)}/s` },
  {
    title: 'client requests',
    of: ({ requests }) => requests,
    show: (n) => `${count(n)}/s`,
  },
  {
    title: 'write latency',
    of: ({ writeTime }) => writeTime,
    show: (n) => `${n < 10 ? n.toFixed(1) : Math.round(n)} ms`,
  },
  { title: 'process memory', of: ({ memory }) => memory, show: bytes },
];

/** The size of the SVG view box, which is stretched to the available space. */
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
      {METRICS.map((metric) => (
        <Chart
          key={metric.title}
          metric={metric}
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
  readonly metric: Metric;
  readonly history: readonly Sample[];
  readonly shown: Sample;
  readonly isPointed: boolean;
  readonly onPoint: (share: number | null) => void;
}) {
  const { metric, history, shown, isPointed, onPoint } = props;
  const from = history[0]!.at;
  const span = Math.max(1, history.at(-1)!.at - from);
  const max = Math.max(...history.map(metric.of));
  const x = ({ at }: Sample): number => ((at - from) / span) * WIDTH;
  const y = (sample: Sample): number => HEIGHT - (metric.of(sample) / (max || 1)) * (HEIGHT - 4);
  const line = history.map((sample) => `${x(sample).toFixed(1)},${y(sample).toFixed(1)}`).join(' ');

  const point = (event: PointerEvent): void => {
    const { left, width } = (event.currentTarget as Element).getBoundingClientRect();
    onPoint(Math.min(1, Math.max(0, (event.clientX - left) / width)));
  };
  return (
    <figure>
      <figcaption>
        {metric.title} <b>{metric.show(metric.of(shown))}</b> <small>max {metric.show(max)}</small>
      </figcaption>
      <svg
        viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
        preserveAspectRatio="none"
        role="img"
        aria-label={`${metric.title}: ${metric.show(metric.of(shown))}, max ${metric.show(max)}`}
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
