import path from 'node:path';
import { fileURLToPath } from 'node:url';

/** The repository root, whether this file runs from test/mutants or from test/dist. */
export const ROOT = (() => {
  const here = path.dirname(fileURLToPath(import.meta.url));
  return here.slice(0, here.lastIndexOf(`${path.sep}test${path.sep}`));
})();
