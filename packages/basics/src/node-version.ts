/** The oldest Node that members and clients run on. `engines` and the command name it too. */

declare const process:
  | { readonly versions?: Readonly<Record<string, string>>; readonly permission?: object }
  | undefined;

export const OLDEST_NODE = 26;

/** Returns the refusal for an older Node, and null for any other, or in a browser. */
function faultOfNode(): string | null {
  const { node, bun, deno } = (typeof process === 'undefined' ? null : process.versions) ?? {};
  // Bun and Deno report a version of Node too, which says nothing about them.
  if (node === undefined || bun !== undefined || deno !== undefined) return null;
  if (Number.parseInt(node, 10) >= OLDEST_NODE) return null;
  return `This is Node ${node}, and seedraft needs ${OLDEST_NODE} or newer. Install Node ${OLDEST_NODE}.`;
}

const UNDER_PERMISSION =
  'Node runs with --permission or --permission-audit, which disable fsync, so nothing could be stored safely. Start Node without that flag, also in NODE_OPTIONS.';

/** Like `faultOfNode`, for a process that stores data. */
export function faultOfStoringNode(): string | null {
  return faultOfNode() ?? (process?.permission === undefined ? null : UNDER_PERMISSION);
}

export function assertSoundNode(): void {
  const fault = faultOfNode();
  if (fault !== null) throw new Error(fault);
}
