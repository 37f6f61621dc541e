/** Recognises a copy of seedraft in a user's bundle, which lacks its native code and its files. */

/** The URL of this module. Undefined in a CommonJS bundle. */
const url: string | undefined = import.meta.url;

export const isBundled = !/\/support\/(dist\/bundled\.js|src\/bundled\.ts)(\?|$)/.test(url ?? '');

export const KEEP_OUTSIDE_BUNDLE =
  'seedraft must stay outside the bundle, because it loads native code and files of its package. ' +
  'Give esbuild --packages=external, or list seedraft among the externals of your bundler.';

/** A bundle of ES modules may work, if the packages that seedraft loads are outside it. */
export function refuseCommonJsBundle(): void {
  if (typeof url !== 'string') throw new Error(KEEP_OUTSIDE_BUNDLE);
}
