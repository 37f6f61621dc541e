/** What the commands for changed tests, coverage and mutation testing share. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { UsageError } from 'seedraft';

export function positive(name: string, text: string): number {
  const value = Number(text);
  if (Number.isSafeInteger(value) && value > 0) return value;
  throw new UsageError(`--${name} takes a positive integer, not ${text}`);
}

/** Gives `main` a temporary folder, and turns a mistake in the arguments into exit code 64. */
export async function runCommand(main: (folder: string) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-dev-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  process.once('SIGINT', () => process.exit(130)).once('SIGTERM', () => process.exit(143));
  try {
    await main(folder);
  } catch (thrown) {
    const { code, message } = thrown as NodeJS.ErrnoException;
    if (!(thrown instanceof UsageError || `${code}`.startsWith('ERR_PARSE_ARGS'))) throw thrown;
    console.error(message);
    process.exitCode = 64;
  }
}
