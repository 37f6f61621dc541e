/** Remembers which files with secrets each config has read while this thread loaded it. */
import type { Bundle } from '../../../support/src/index.ts';
import { learnWhileLoading, type SecretFiles } from '../../../support/src/index.ts';

const byModule = new Map<string, Map<string, Uint8Array>>();

export function notingSecrets<T>(
  { file, module }: Pick<Bundle, 'file' | 'module'>,
  load: () => Promise<T>,
): Promise<T> {
  if (!byModule.has(module)) byModule.set(module, new Map());
  return learnWhileLoading(file, load, byModule.get(module));
}

export const secretFilesReadBy = (module: string): SecretFiles => byModule.get(module) ?? new Map();
