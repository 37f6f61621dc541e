/** Versions of Node that are known to damage data. `engines` in package.json excludes them too. */

declare const process: { readonly versions?: { readonly node?: string } } | undefined;

/** Returns the refusal for such a version, and null for any other, or in a browser. */
export function faultOfNode(): string | null {
  const version = typeof process === 'undefined' ? undefined : process.versions?.node;
  // This is nodejs/node#54543: optimised code writes Latin-1 where UTF-8 is asked for.
  if (version !== '22.7.0') return null;
  return `Node ${version} damages text with letters such as é and ü, so seedraft does not run on it. Install Node 22.8 or newer. If this Node has written data, see docs/upgrades.md#text-damaged-by-node-2270 in the package.`;
}

export function assertSoundNode(): void {
  const fault = faultOfNode();
  if (fault !== null) throw new Error(fault);
}
