#!/usr/bin/env node
// Only finds the compiled command. Whatever goes wrong on the way is our own failure (70), never a
// finding.
import { existsSync } from 'node:fs';

const main = new URL('../dist/main.js', import.meta.url);

function fail(sentence) {
  console.error(sentence);
  process.exit(70);
}

if (!existsSync(main)) {
  // Only a clone has sources. Its .npmrc turns scripts off, so `npm pack` there cannot build.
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
