/** Classifies the bytes of a member's files, to choose which ones to damage. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import {
  CURRENT_FILE,
  readLog,
  SLOT_BYTES,
  SLOT_OFFSETS,
  TAIL_MARKER_FILE,
  Version,
} from '../../packages/store/src/index.ts';

export interface Place {
  readonly file: string;
  readonly offset: number;
}

/** The database of the log, or that of a state on disk. */
export type DatabaseName = 'store' | 'rows';

/** Every byte worth changing, by kind. */
export function placesIn(
  directory: string,
  database: DatabaseName = 'store',
): Map<string, Place[]> {
  const kinds = new Map<string, Place[]>();
  const store = readdirSync(directory).find((name) => name.startsWith(`${database}-`))!;
  const add = (kind: string, file: string, from: number, to: number): void => {
    const places = kinds.get(kind) ?? [];
    for (let offset = from; offset < to; offset += 1) places.push({ file, offset });
    kinds.set(kind, places);
  };
  for (const name of readdirSync(path.join(directory, store), {
    recursive: true,
    encoding: 'utf8',
  }).sort()) {
    if (name === 'contents') continue;
    const file = path.join(store, name);
    const bytes = readFileSync(path.join(directory, file));
    if (name === CURRENT_FILE) add('CURRENT', file, 0, bytes.length);
    else if (name.startsWith('MANIFEST')) add('MANIFEST', file, 0, bytes.length);
    else if (name.startsWith('contents')) add('contents', file, 0, bytes.length);
    else if (name === 'IDENTITY') add('IDENTITY', file, 0, 128);
    else if (name === TAIL_MARKER_FILE) {
      for (const slot of SLOT_OFFSETS.flat()) add('WITNESS', file, slot, slot + SLOT_BYTES / 4);
    } else if (name.endsWith('.log')) {
      const { records } = readLog(bytes);
      add('log', file, records.at(-3)?.offset ?? 0, bytes.length);
    } else if (name.endsWith('.ldb') && isLive(path.join(directory, store), name)) {
      addTable(add, file, bytes);
    }
  }
  return kinds;
}

/**
 * True if LevelDB still reads the table. A killed member may leave tables that were already merged.
 */
function isLive(store: string, name: string): boolean {
  const manifest = readdirSync(store).find((file) => file.startsWith('MANIFEST'))!;
  const version = new Version();
  for (const { bytes } of readLog(readFileSync(path.join(store, manifest))).records) {
    version.apply(bytes);
  }
  return version.tables.has(Number.parseInt(name, 10));
}

type Add = (kind: string, file: string, from: number, to: number) => void;

function addTable(add: Add, file: string, bytes: Uint8Array): void {
  const footer = bytes.length - 48;
  const numbers: number[] = [];
  for (let at = footer; numbers.length < 4; at += 1) {
    let value = 0;
    for (let shift = 0; ; at++, shift += 7) {
      value += (bytes[at]! & 0x7f) * 2 ** shift;
      if (bytes[at]! < 0x80) break;
    }
    numbers.push(value);
  }
  const [metaindex, metaindexSize, index] = numbers as [number, number, number, number];
  // The only block between data and metaindex; small tables have a small one.
  const filter = Math.max(0, metaindex - 60);
  add('table footer', file, footer, bytes.length);
  add('table index', file, index, footer);
  add('table filter', file, filter, metaindex + metaindexSize + 5);
  add('table data', file, 0, filter);
}
