/** The HTTP port for monitoring of a member, together with what it shows. */
import type { Credentials, NameRetry, NodeEvent, RunningNode } from '../../../node/src/index.ts';
import type { BackupMetrics } from '../../../replica/src/index.ts';
import { openHttpListener } from './http.ts';
import type { MonitoringPort } from './http-thread.ts';
import { MonitoredMember } from './monitored-member.ts';

export interface Probes {
  readonly address: string;
  onEvent(event: NodeEvent): void;
  /** Reports that the member runs, with all its ports. */
  begin(node: RunningNode): void;
  /** Further calls have no effect. */
  close(): Promise<void>;
}

/** Rejects if the port is in use. */
export async function openProbes(
  port: MonitoringPort,
  credentials: Credentials,
  backups: () => BackupMetrics | null,
  retry: NameRetry,
  warn: (sentence: string) => void,
): Promise<Probes> {
  const member = new MonitoredMember(credentials, backups);
  member.warn = warn;
  const listener = await openHttpListener(port, member, retry);
  let closing: Promise<void> | null = null;
  return {
    address: listener.address,
    onEvent: (event) => member.onEvent(event),
    begin: (node) => {
      member.begin(node);
      listener.started();
    },
    close: () => (closing ??= listener.close()),
  };
}
