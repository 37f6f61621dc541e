#!/usr/bin/env node
// Loads the compiled CLI. Any failure here exits with 70 (internal error), so that it cannot be
// taken for a test result.
import { existsSync } from 'node:fs';

const main = new URL('../dist/start.js', import.meta.url);

function fail(message, code = 70) {
  console.error(message);
  process.exit(code);
}

// This comes before any import, since an old Node fails in those. Bun and Deno report a version of
// Node too, which says nothing about them.
const { node, bun, deno } = process.versions;
if (!bun && !deno && Number.parseInt(node, 10) < 26) {
  const message = `this is Node ${node}, and seedraft needs 26 or newer. Install Node 26.`;
  if (process.argv.includes('--json'))
    console.log(JSON.stringify({ error: message, exitCode: 64 }));
  fail(`error: ${message}`, 64);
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
