/**
 * The member page: the leader, problems with their remedies, each member's progress, and recent
 * metrics.
 */
import { useEffect, useState } from 'preact/hooks';
import { Charts } from './charts.tsx';
import type { ClusterReport, ReportedMember } from './cluster-report.ts';
import { Events } from './events.tsx';
import { duration } from './format.ts';
import { Members } from './members.tsx';
import { Rows } from './rows.tsx';

const POLL_INTERVAL_MS = 2000;
/** Request timeout: long enough for a busy member, but a hung one must not look healthy. */
const TIMEOUT_MS = 8000;

interface PollState {
  readonly report: ClusterReport | null;
  /** Unix time of the last response in ms, or 0 before the first. */
  readonly at: number;
  readonly isLost: boolean;
}

/** Polls the member while the page is visible. */
function useReport(): PollState {
  const [poll, setPoll] = useState<PollState>({ report: null, at: 0, isLost: false });
  useEffect(() => {
    const unmounted = new AbortController();
    void pollUntil(unmounted.signal, setPoll);
    return () => unmounted.abort();
  }, []);
  return poll;
}

async function pollUntil(
  unmounted: AbortSignal,
  update: (change: (before: PollState) => PollState) => void,
): Promise<void> {
  while (!unmounted.aborted) {
    try {
      const response = await fetch('cluster', { signal: AbortSignal.timeout(TIMEOUT_MS) });
      const report = (await response.json()) as ClusterReport;
      update(() => ({ report, at: Date.now(), isLost: false }));
    } catch {
      update((before) => ({ ...before, isLost: true }));
    }
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
    if (document.hidden) {
      await new Promise((resolve) =>
        document.addEventListener('visibilitychange', resolve, { once: true }),
      );
    }
  }
}

export function App() {
  const { report, at, isLost } = useReport();
  const name = report?.self?.name;
  // The last report of a dead leader still says that it leads.
  const title = isLost ? `${name ?? 'This member'} does not answer` : report?.title;
  useEffect(() => {
    if (title !== undefined) document.title = isLost ? title : `${name ?? 'seedraft'}: ${title}`;
  }, [title, name]);

  if (report === null) {
    return (
      <p class="lost">
        {isLost ? 'This member does not answer. Check its process and its log.' : 'Loading ...'}
      </p>
    );
  }

  const { isWell, hasWarnings, advice, self, members, history, events } = report;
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
            The last answer came at {new Date(at).toLocaleTimeString()}. Everything below is from
            that time, and another member may lead now. Check this member's process and its log.
          </p>
        )}
      </header>
      {advice.length > 0 && <Advice lines={advice} isWell={isWell} />}
      {members.length > 0 && <Members members={isLost ? members.map(outdated) : members} />}
      {report.rows !== undefined && <Rows {...report.rows} />}
      {history.length > 1 && <Charts history={history} of={self?.name ?? ''} />}
      {events.length > 0 && <Events events={events} of={self?.name ?? 'this member'} />}
      <footer>
        {self !== null && (
          <p class="identity">
            This is {self.name} of {self.clusterId}, version {self.version}, up for{' '}
            {duration(self.uptime)}.
          </p>
        )}
        <nav aria-label="Machine-readable endpoints">
          <a href="status">status</a> <a href="metrics">metrics</a> <a href="readyz">readyz</a>
        </nav>
      </footer>
    </main>
  );
}

/** A member's line from the last report, after this page's own member has stopped answering. */
function outdated(member: ReportedMember): ReportedMember {
  if (member.isSelf) return { ...member, role: 'no answer', appliedIndex: null };
  return { ...member, role: 'unknown' };
}

function Advice(props: { readonly lines: readonly string[]; readonly isWell: boolean }) {
  const { lines, isWell } = props;
  return (
    <section class={isWell ? 'advice mild' : 'advice'} aria-label="Problems and remedies">
      {lines.map((line) =>
        line.startsWith('  ') ? (
          <code key={line}>{line.trim()}</code>
        ) : (
          <p key={line}>{withInlineCode(line)}</p>
        ),
      )}
    </section>
  );
}

/** Renders text between backticks as code. */
function withInlineCode(line: string) {
  return line.split('`').map((part, at) => (at % 2 === 0 ? part : <code key={part}>{part}</code>));
}
