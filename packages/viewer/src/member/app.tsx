/**
 * The page of a member: who leads, what is wrong and what helps, how far each member is, and
 * figures of the last minutes.
 */
import { useEffect, useState } from 'preact/hooks';
import { Charts } from './charts.tsx';
import type { ClusterReport } from './cluster-report.ts';
import { Events } from './events.tsx';
import { Members } from './members.tsx';
import { duration } from './words.ts';

const EVERY_MS = 2000;
/** A member that is busy may take a while; one that hangs must not look well. */
const WITHIN_MS = 8000;

interface Heard {
  readonly report: ClusterReport | null;
  /** When the last answer came, ms since 1970; 0: none yet. */
  readonly at: number;
  readonly isLost: boolean;
}

/** Asks again and again while somebody looks. */
function useReport(): Heard {
  const [heard, setHeard] = useState<Heard>({ report: null, at: 0, isLost: false });
  useEffect(() => {
    const gone = new AbortController();
    void askWhile(gone.signal, setHeard);
    return () => gone.abort();
  }, []);
  return heard;
}

async function askWhile(
  gone: AbortSignal,
  tell: (change: (before: Heard) => Heard) => void,
): Promise<void> {
  while (!gone.aborted) {
    try {
      const response = await fetch('cluster', { signal: AbortSignal.timeout(WITHIN_MS) });
      const report = (await response.json()) as ClusterReport;
      tell(() => ({ report, at: Date.now(), isLost: false }));
    } catch {
      tell((before) => ({ ...before, isLost: true }));
    }
    await new Promise((resolve) => setTimeout(resolve, EVERY_MS));
    if (document.hidden) {
      await new Promise((resolve) =>
        document.addEventListener('visibilitychange', resolve, { once: true }),
      );
    }
  }
}

export function App() {
  const { report, at, isLost } = useReport();
  useEffect(() => {
    if (report !== null) document.title = `${report.self?.name ?? 'seedraft'}: ${report.title}`;
  }, [report]);
  if (report === null) {
    return <p class="lost">{isLost ? 'This member gives no answer.' : 'Asks the member ...'}</p>;
  }
  const { title, isWell, hasWarnings, advice, self, members, history, events } = report;
  const state =
    isLost || self === null ? 'unknown' : !isWell ? 'ill' : hasWarnings ? 'warning' : 'well';
  return (
    <main class={isLost ? 'old' : ''}>
      <header>
        <h1>
          <span class={`light ${state}`} aria-hidden="true" />
          {title}
        </h1>
        {isLost && (
          <p class="lost" role="alert">
            This member has given no answer since {new Date(at).toLocaleTimeString()}. Below is what
            it said then. Look at its process and its log.
          </p>
        )}
      </header>
      {advice.length > 0 && <Advice lines={advice} isWell={isWell} />}
      {members.length > 0 && <Members members={members} />}
      {history.length > 1 && <Charts history={history} of={self?.name ?? ''} />}
      {events.length > 0 && <Events events={events} of={self?.name ?? 'this member'} />}
      <footer>
        {self !== null && (
          <p class="told">
            This is {self.name} of {self.clusterId}, version {self.version}, up for{' '}
            {duration(self.uptime)}.
          </p>
        )}
        <nav aria-label="The same for programs">
          <a href="status">status</a> <a href="metrics">metrics</a> <a href="readyz">readyz</a>
        </nav>
      </footer>
    </main>
  );
}

function Advice(props: { readonly lines: readonly string[]; readonly isWell: boolean }) {
  const { lines, isWell } = props;
  return (
    <section class={isWell ? 'advice mild' : 'advice'} aria-label="What is wrong, and what helps">
      {lines.map((line) =>
        line.startsWith('  ') ? (
          <code key={line}>{line.trim()}</code>
        ) : (
          <p key={line}>{worded(line)}</p>
        ),
      )}
    </section>
  );
}

/** Commands stand between backticks, as everywhere. */
function worded(line: string) {
  return line.split('`').map((part, at) => (at % 2 === 0 ? part : <code key={part}>{part}</code>));
}
