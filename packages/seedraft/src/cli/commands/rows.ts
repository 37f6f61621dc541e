/** `seedraft rows`: exports, imports and drops the rows of a table. */
import type { CliCommand } from '../command.ts';
import { addRowsDrop } from './rows-drop.ts';
import { addRowsExport } from './rows-export.ts';
import { addRowsImport } from './rows-import.ts';

export function addRows(program: CliCommand): void {
  program.command('rows').use(addRowsExport).use(addRowsImport).use(addRowsDrop);
}
