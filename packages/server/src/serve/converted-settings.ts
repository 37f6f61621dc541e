/**
 * Up to 0.2.0 YAML converted values that look like numbers: `data: 01` meant the directory "1", and
 * `cluster: 2024.10` created the cluster "2024.1". Such members still start with the same file.
 */
import { existsSync, readdirSync } from 'node:fs';
import type { MemberOptions } from '../member-options.ts';
import { type Member, type Refusal, startMember } from '../start-member.ts';
import { type MergedSettings, SETTINGS, type ServeSettings } from './settings.ts';

type Warn = (message: string) => void;

/** Uses the converted form of a path if only that one exists. */
export function withConvertedPaths(
  { settings, converted }: MergedSettings,
  warn: Warn,
): ServeSettings {
  const paths: Record<string, string> = {};
  for (const { name, kind } of SETTINGS) {
    const earlier = converted.get(name);
    if (earlier === undefined || kind.operand !== '<path>') continue;
    const written = settings[name as 'data'];
    if (isUsed(written) || !isUsed(earlier)) continue;
    paths[name] = earlier;
    warn(warning(name, written, earlier));
  }
  return { ...settings, ...paths };
}

/**
 * Starts the member, and retries with the converted cluster name if the written one does not match.
 */
export async function startWithConvertedCluster(
  options: MemberOptions,
  clusterId: string | undefined,
  warn: Warn,
): Promise<Member | Refusal> {
  const first = await startMember(options);
  const isOther = !first.ok && first.code === 'IDENTITY_MISMATCH';
  const { start } = options;
  if (!isOther || clusterId === undefined || start.how === 'existing') return first;
  const joining = start.how === 'bootstrap' && start.unlessBegun;
  const second = await startMember({
    ...options,
    start: { ...start, clusterId, ...(joining && { unlessBegun: { ...joining, clusterId } }) },
  });
  if (second.ok) warn(warning('cluster', start.clusterId ?? '', clusterId));
  return !second.ok && second.code === 'IDENTITY_MISMATCH' ? first : second;
}

const warning = (name: string, written: string, earlier: string): string =>
  `${name}: ${written} is read as "${earlier}", as earlier versions of seedraft read it; write ${name}: "${earlier}" in the settings file`;

/** A file, or a directory that is not empty. */
function isUsed(path: string): boolean {
  try {
    return readdirSync(path).length > 0;
  } catch {
    return existsSync(path);
  }
}
