/** Splits a bundle into the files from which it was made. */
import { readFileSync } from 'node:fs';

/** esbuild begins the code of each file with a comment that names it. */
const FILE_COMMENT = /^(?=\/\/ .+\.(?:[cm]?[jt]sx?|json)$)/im;

export function filesOfBundle(
  module: string,
): { readonly code: string; readonly isOwn: boolean }[] {
  const [text = ''] = readFileSync(module, 'utf8').split('\n//# sourceMappingURL=');
  return text.split(FILE_COMMENT).map((code) => ({ code, isOwn: !/^.*node_modules\//.test(code) }));
}

/** The user's own code, without the paths of this host that the bundler has put into it. */
export function ownSource(module: string): string[] {
  return filesOfBundle(module)
    .filter(({ code, isOwn }) => isOwn && code.startsWith('//'))
    .map(({ code }) => code.replace(/^var seedraft_\w+ = .*/gm, ''));
}
