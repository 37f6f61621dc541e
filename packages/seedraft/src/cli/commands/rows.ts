/** `seedraft rows`: the rows of a table as JSON lines, out of a cluster and into it. */
import type { CliCommand } from '../command.ts';
import { addRowsExport } from './rows-export.ts';
import { addRowsImport } from './rows-import.ts';

export function addRows(program: CliCommand): void {
  program.command('rows').use(addRowsExport).use(addRowsImport);
}
