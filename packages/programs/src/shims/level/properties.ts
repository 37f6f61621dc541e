/** What `getProperty` returns, in LevelDB's formats. Unknown names give an empty string. */

import type { SimulatedLevel } from '../../../../../sim/src/index.ts';
import type { TableFile } from '../../../../store/src/index.ts';
import { BINARY_KEYS } from './values.ts';

const LEVELS = [0, 1, 2, 3, 4, 5, 6];
/** The memory usage that LevelDB reports for an empty memtable: one block. */
const BLOCK_BYTES = 4104;

const STATS_HEAD = `                               Compactions
Level  Files Size(MB) Time(sec) Read(MB) Write(MB)
--------------------------------------------------
`;
const STATS_WIDTHS = [3, 8, 8, 9, 8, 9];

function statsOf(level: number, tables: readonly TableFile[]): string {
  if (tables.length === 0) return '';
  const size = Math.round(tables.reduce((sum, table) => sum + table.size, 0) / 2 ** 20);
  const cells = [level, tables.length, size, 0, 0, size];
  return `${cells.map((cell, at) => String(cell).padStart(STATS_WIDTHS[at]!)).join(' ')}\n`;
}

/** A table's key ends with a byte for its type, and seven for its sequence. */
function describeKey(bytes: Uint8Array): string {
  const end = bytes.length - 8;
  const key = BINARY_KEYS.decode(bytes, end).replace(
    /[^ -~]/g,
    (unit) => `\\x${unit.charCodeAt(0).toString(16).padStart(2, '0')}`,
  );
  const sequence = bytes.subarray(end + 1).reduceRight((sum, byte) => sum * 256 + byte, 0);
  return `'${key}' @ ${sequence} : ${bytes[end]}`;
}

const describeTable = ({ number, size, smallest, largest }: TableFile): string =>
  ` ${number}:${size}[${describeKey(smallest)} .. ${describeKey(largest)}]\n`;

export function propertyOf({ tables, memtableBytes }: SimulatedLevel, name: string): string {
  const levels = LEVELS.map((level) => tables.filter((table) => table.level === level));
  switch (name) {
    case 'leveldb.stats':
      return STATS_HEAD + levels.map((own, level) => statsOf(level, own)).join('');
    case 'leveldb.sstables':
      return levels
        .map((own, level) => `--- level ${level} ---\n${own.map(describeTable).join('')}`)
        .join('');
    case 'leveldb.approximate-memory-usage':
      return String(BLOCK_BYTES + memtableBytes);
    default: {
      const [, level] = /^leveldb\.num-files-at-level(\d+)$/.exec(name) ?? [];
      return String(levels[Number(level)]?.length ?? '');
    }
  }
}
