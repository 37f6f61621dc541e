/** `seedraft dev`: one member for development, which reloads and fuzzes each save. */
import { existsSync } from 'node:fs';
import { Option } from 'commander';
import { claimDirectory } from '../../../../server/src/index.ts';
import {
  bold,
  commandLine,
  EXIT,
  readText,
  shownPath,
  UsageError,
  wholeNumber,
} from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';
import { out } from '../output.ts';

interface DevFlags {
  readonly port: string;
  readonly data: string;
  readonly apiOrigin?: string;
  readonly tokensFile?: string;
  readonly afterHardStop?: string;
  readonly inspect?: string;
  readonly fuzz: boolean;
}

const DEFAULT_FILES = ['machine.ts', 'machine.mts', 'machine.js', 'machine.mjs'];

export function addDev(program: CliCommand): void {
  program
    .command('dev')
    .description(
      'Runs a definition with tables on one local member, with its HTTP API and a page for its rows. Each save is reloaded and fuzzed, and the data stays. Variables from .env and .env.local are set.',
    )
    .argument('[file]', 'your definition, or a config with it (default: machine.ts)')
    .option(
      '--port <port>',
      'port of the HTTP API; the web page and native clients use the next two ports. 0 picks free ports',
      '8080',
    )
    .option('--data <dir>', 'where the rows are kept', '.seedraft/dev')
    .option(
      '--api-origin <origin>',
      'origins of your web pages, comma-separated',
      (text: string, before?: string) => (before ? `${before},${text}` : text),
    )
    .option('--tokens-file <file>', "operators' tokens, as for serve")
    .option('--after-hard-stop <reload|continue>', 'as for serve')
    .addOption(
      new Option(
        '--inspect [port]',
        'let a debugger attach, at port 9229 unless one is given',
      ).preset('9229'),
    )
    .option('--no-fuzz', 'do not fuzz each save')
    .examples(
      ['dev', 'machine.ts, at http://127.0.0.1:8080'],
      ['dev app.ts --api-origin http://localhost:5173', 'for a page that Vite serves'],
    )
    .runs(dev);
}

async function dev(written: string | undefined, flags: DevFlags): Promise<number> {
  const port = wholeNumber('--port', flags.port, 0, 65_533);
  const inspectPort =
    flags.inspect === undefined ? null : wholeNumber('--inspect', flags.inspect, 0, 65_535);
  const file = written ?? DEFAULT_FILES.find(existsSync);
  if (file === undefined)
    throw new UsageError(
      `there is no machine.ts here. Name your definition, or create one: ${commandLine('init')}`,
    );
  readText(file, { name: file });
  await claimDirectory('.', 'start in a folder that you may write to');
  if (inspectPort !== null) {
    const inspector = await import('node:inspector');
    if (inspector.url() === undefined) inspector.open(inspectPort, '127.0.0.1');
  }

  const { runDev } = await import('../../dev/run-dev.ts');
  try {
    await runDev({
      file: shownPath(file),
      port,
      data: flags.data,
      isFuzzing: flags.fuzz,
      serveFlags: {
        ...(flags.apiOrigin !== undefined && { 'api-origin': flags.apiOrigin }),
        ...(flags.tokensFile !== undefined && { 'tokens-file': flags.tokensFile }),
        ...(flags.afterHardStop !== undefined && { 'after-hard-stop': flags.afterHardStop }),
      },
      onReady(places) {
        const lines = Object.entries(places).map(
          ([name, place]) => `  ${bold(name.padEnd(8))} ${place}`,
        );
        out(`\n${lines.join('\n')}\n\nEach save is reloaded. Ctrl-C stops.`);
      },
    });
    return EXIT.pass;
  } finally {
    // Timers and connections of the user's code would keep the process alive.
    setImmediate(() => process.exit());
  }
}
