/** The guards of a real member, on a simulated one. A run fails if one of them stops its member. */
import type {
  ReplayLog,
  ReplayRecord,
  ReplicaOptions,
  Verdict,
  VerdictStore,
} from '../../../packages/replica/src/index.ts';

/** No fault of a disk excuses these. */
export const GUARD_CODES: readonly string[] = [
  'STATE_DIVERGED',
  'REPLAY_DIFFERS',
  'ENTRY_UNREADABLE',
];

/** `member` holds what a real one has in files. */
export function guardsOf(member: {
  readonly replayRecords: ReplayRecord[];
  verdicts: readonly Verdict[];
  hasAcceptOrder: boolean;
}): Pick<ReplicaOptions, 'openReplayLog' | 'verdicts'> {
  const verdicts: VerdictStore = {
    kept: member.verdicts,
    keep(current) {
      member.verdicts = current;
      return true;
    },
    takeAcceptOrder() {
      const { hasAcceptOrder } = member;
      member.hasAcceptOrder = false;
      return hasAcceptOrder;
    },
  };
  const records = member.replayRecords;
  const replayLog: ReplayLog = { take: () => records, add: (record) => void records.push(record) };
  return { openReplayLog: () => replayLog, verdicts };
}
