/** The releases of seedraft whose members speak the protocols of this one: 0.9.0 and later. */

/** What to do about a cluster in which some member is too old to work with this version. */
export const UPGRADE_REMEDY =
  'Run 0.9.0 on every member before you upgrade further, or stop all members and start them all on the new version';

/** Whether members of this release cannot work with this one. As text, 0.10.0 sorts before 0.9.0. */
export function isTooOld(version: string): boolean {
  const [major, minor = 0] = version.split('.').map(Number);
  return major === 0 && minor < 9;
}
