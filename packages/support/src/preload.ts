/**
 * Loads one of seedraft's modules with all its imports, for an `import` that follows. `require`
 * does that a third faster, since it needs no promises and no other threads to read the files.
 */
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { hasLoader, ownCode } from './own-code.ts';

/** `require` would bypass the hooks of a loader. */
function canRequire(): boolean {
  return process.features.require_module && import.meta.url.endsWith('.js') && !hasLoader();
}

/** No `import` may be under way, and the module must not await at its top level. */
export function preload(module: URL): void {
  if (ownCode === undefined && canRequire()) createRequire(import.meta.url)(fileURLToPath(module));
}
