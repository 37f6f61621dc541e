/** The releases of seedraft whose members work with members and clients of this one. */

/** The oldest of them. */
export const OLDEST_RELEASE = '0.10.0';

/** What to do about a cluster in which some member is too old to work with this version. */
export const UPGRADE_REMEDY = `Run ${OLDEST_RELEASE} on every member before you upgrade further, or stop all members and start them all on the new version`;

/** Whether members of this release cannot work with this one. */
export function isTooOld(version: string): boolean {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  const [oldestMajor = 0, oldestMinor = 0] = OLDEST_RELEASE.split('.').map(Number);
  return major === oldestMajor ? minor < oldestMinor : major < oldestMajor;
}

/** Says that `member` runs a release that is too old, and what to do. It has no full stop. */
export function describeTooOld(member: string, version: string): string {
  return `${member} runs seedraft ${version}, which cannot work with this version. ${UPGRADE_REMEDY}`;
}

/** A release, and what its member says of its machine and of the beginning of its cluster. */
interface Build {
  readonly version: string;
  readonly machineIdentity?: string;
  readonly beginning?: string;
}

/** The rest follows the version like SemVer's build metadata, since 0.10.0 refuses more fields. */
export function buildText({ version, machineIdentity, beginning }: Build): string {
  const machine = machineIdentity === undefined ? '' : `+machine=${machineIdentity}`;
  return version + machine + (beginning === undefined ? '' : `+from=${beginning}`);
}

export function readBuild(text: string): Build {
  const [rest = '', beginning] = text.split('+from=');
  const [version = '', machineIdentity] = rest.split('+machine=');
  return {
    version,
    ...(machineIdentity !== undefined && { machineIdentity }),
    ...(beginning !== undefined && { beginning }),
  };
}
