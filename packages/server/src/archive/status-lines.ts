/** The lines of `status` about the history, the scheduled backups and the archive. */
import {
  type ArchiveStatus,
  type BackupScheduleStatus,
  isUpToDate,
} from '../../../replica/src/index.ts';
import type { MemberStatus } from '../../../wire/src/index.ts';
import type { ClusterView } from '../status/cluster-view.ts';

/** How many restorable ranges `status` shows. `backup --check` lists them all. */
const SHOWN_RANGES = 3;

export function archiveLines({ leader, rows }: ClusterView): string[] {
  const answered = rows.flatMap(({ status }) => status ?? []);
  const history = (leader ?? answered[0])?.history;
  const fork =
    history?.parent && `, forked from ${history.parent} after entry ${history.forkIndex}`;
  const archiving = [...(leader ? [leader] : []), ...answered].find((one) => one.archive);
  return [
    ...(history ? [`history ${history.id}${fork}`] : []),
    ...(archiving ? [archiveLine(archiving, archiving.archive!, leader)] : []),
    ...rangeLines(leader),
    ...differingSettings(
      leader ? [leader, ...answered.filter(({ id }) => id !== leader.id)] : answered,
    ),
  ];
}

function archiveLine(
  member: MemberStatus,
  archive: ArchiveStatus,
  leader: MemberStatus | null,
): string {
  const at = archive.index > 0 ? `, at entry ${archive.index}` : '';
  const lag = `${(archive.lag / 1000).toFixed(1)} s behind`;
  const { restorable = null } = member.backupSchedule ?? {};
  if (isUpToDate(member.appliedIndex, archive, restorable)) return `archive: up to date${at}`;
  const behind = archive.pendingEntries === 0 ? '' : `, ${lag}`;
  if (restorable === null) {
    const checker = member.id === leader?.id ? 'the leader' : 'a leader with --archive';
    return `archive: not known to be restorable until ${checker} has checked the store${behind}${at}`;
  }
  if (restorable.obstacle === null) return `archive: ${lag}${at}`;
  const lost = restorable.ranges.length === 0 ? 'nothing can' : 'the latest entries cannot';
  return `archive: ${lost} be restored${behind}${at}`;
}

function rangeLines(leader: MemberStatus | null): string[] {
  const { restorable } = leader?.backupSchedule ?? {};
  if (!restorable) return [];
  const goesOn = Boolean(leader!.archive) && restorable.obstacle === null;
  const date = (time: number): string => `${new Date(time).toISOString().slice(0, 19)}Z`;
  const lines = restorable.ranges.slice(-SHOWN_RANGES).map(({ from, to }, at, { length }) => {
    const checked = ` (checked at ${date(restorable.checkedAt)})`;
    if (goesOn && at === length - 1)
      return `restorable: from entry ${from.index} of ${date(from.time)} on${checked}`;
    const range =
      from.index === to.index
        ? `entry ${from.index} of ${date(from.time)}`
        : `entries ${from.index} to ${to.index}, ${date(from.time)} to ${date(to.time)}`;
    return `restorable: ${range}${at < length - 1 ? ', then a gap' : checked}`;
  });
  const omitted = restorable.ranges.length - lines.length;
  return omitted > 0 ? [`restorable: ${omitted} earlier ranges, with gaps`, ...lines] : lines;
}

const SETTINGS = [
  ['location', '--backup'],
  ['retention', '--archive'],
  ['every', '--backup-every'],
  ['keep', '--backup-keep'],
] as const;

/**
 * Warns of members whose backup settings differ from those of the first member that has any. Each
 * member applies its own settings when it leads.
 */
function differingSettings(members: readonly MemberStatus[]): string[] {
  const model = members.find((one) => one.backupSchedule);
  const isArchived = members.some((one) => one.archive);
  return members.flatMap(({ name, backupSchedule: own, archive }) => {
    if (model && own === null)
      return `${name} makes no backups when it leads: restart it with the backup settings of ${model.name}.`;
    if (isArchived && archive === undefined)
      return `${name} does not archive the log: restart it with the same --archive as the other members.`;
    const usual = model?.backupSchedule;
    if (!own || !usual) return [];
    const differing = SETTINGS.filter(([key]) => own[key] !== usual[key]);
    if (differing.length === 0) return [];
    const flags = (of: BackupScheduleStatus): string =>
      differing.map(([key, flag]) => `${flag} ${showSetting(key, of[key])}`).join(' ');
    return `${name} has ${flags(own)}, and ${model.name} has ${flags(usual)}. Each member uses its own settings when it leads, so give all members the same settings.`;
  });
}

const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1000],
] as const;

function showSetting(key: string, value: string | number): string {
  if (typeof value === 'string' || key === 'keep' || value === 0) return `${value}`;
  const [unit, ms] = UNITS.find(([, length]) => value % length === 0) ?? ['ms', 1];
  return `${value / ms}${unit}`;
}
