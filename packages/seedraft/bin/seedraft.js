#!/usr/bin/env node
// Loads the compiled CLI. Any failure here exits with 70 (internal error), so that it cannot be
// taken for a test result.
import { existsSync } from 'node:fs';

const main = new URL('../dist/start.js', import.meta.url);

function fail(message) {
  console.error(message);
  process.exit(70);
}

if (!existsSync(main)) {
  // Only a clone has sources.
  fail(
    existsSync(new URL('../src', import.meta.url))
      ? 'seedraft is not built yet. Run: npm run build'
      : 'seedraft was packed before it was built. In its clone, run: npm run build && npm pack\nThen install the new tarball.',
  );
}

try {
  await import(main.href);
} catch (error) {
  fail(`seedraft cannot start: ${error?.stack ?? error}`);
}
