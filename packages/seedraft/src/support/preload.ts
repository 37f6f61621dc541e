/**
 * Loads one of seedraft's modules with all its imports, for an `import` that follows. `require`
 * does that a third faster, since it needs no promises and no other threads to read the files.
 */
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';

/** `require` would bypass the hooks of a loader, and warns in the first versions that have it. */
function canRequire(): boolean {
  const options = [process.env.NODE_OPTIONS, ...process.execArgv].join(' ');
  return (
    (process.features as { readonly require_module?: boolean }).require_module === true &&
    import.meta.url.endsWith('.js') &&
    !/^(22\.12|23)\./.test(process.versions.node) &&
    !/--(import|(experimental-)?loader)\b/.test(options)
  );
}

/** No `import` may be under way, and the module must not await at its top level. */
export function preload(module: URL): void {
  if (canRequire()) createRequire(import.meta.url)(fileURLToPath(module));
}
