/**
 * Fits the lanes into the width that the text of the rows leaves. If they do not fit, the clients
 * share one column, and so do the connections to each server. Then the columns get narrower.
 */
import type { Lane } from '../model/run-model.ts';

export interface Column {
  /** The name of its lane, or a label such as "clients". */
  readonly name: string;
  readonly kind: Lane['kind'];
  /** The names of the lanes that are drawn in it. */
  readonly lanes: readonly string[];
  /** Its centre, in pixels. */
  readonly x: number;
  readonly width: number;
}

type Group = Pick<Column, 'name' | 'kind' | 'lanes'>;

/** The width of a member's column in pixels. It goes below `narrow` only to keep the text visible. */
const WIDTH = { least: 26, narrow: 40, most: 104 } as const;
/** The width of the text of the rows in pixels. */
const TEXT = { least: 360, wanted: 460 } as const;
/** The width of a client's or a connection's column, as a share of a member's. */
const CLIENT_SHARE = 0.6;
/** Up to this many lanes of one kind never share a column. */
const FEW = 4;

const sizeOf = ({ kind, lanes }: Group): number =>
  kind === 'member' ? 1 : lanes.length > 1 ? 1.5 : CLIENT_SHARE;
const sizeOfAll = (groups: readonly Group[]): number =>
  Math.max(
    1,
    groups.reduce((sum, group) => sum + sizeOf(group), 0),
  );

/** The lanes and the text share the pixels from `left` to `right`. */
export function columnsOf(lanes: readonly Lane[], left: number, right: number): Column[] {
  const room = right - left;
  const single = lanes.map(({ name, kind }) => ({ name, kind, lanes: [name] }));
  const fits = sizeOfAll(single) * WIDTH.narrow + TEXT.least <= room;
  const groups = fits ? single : merged(single);
  const widthBeside = (text: number): number => (room - text) / sizeOfAll(groups);
  // Where even the text alone is too wide, the diagram scrolls, and narrower lanes gain nothing.
  const least = room < TEXT.least ? WIDTH.narrow : Math.min(WIDTH.narrow, widthBeside(TEXT.least));
  const unit = Math.max(WIDTH.least, least, Math.min(WIDTH.most, widthBeside(TEXT.wanted)));

  let edge = left;
  return groups.map((group) => {
    const width = unit * sizeOf(group);
    edge += width;
    return { ...group, x: edge - width / 2, width };
  });
}

/** Merges the neighbours that are all clients, or all connections. */
function merged(single: readonly Group[]): Group[] {
  const runs: Group[][] = [];
  for (const group of single) {
    const run = runs.at(-1);
    if (group.kind !== 'member' && run?.[0]?.kind === group.kind) run.push(group);
    else runs.push([group]);
  }
  return runs.flatMap((run) => {
    if (run.length <= FEW) return run;
    const { kind } = run[0]!;
    // A count would mislead, since the simulator adds clients of its own to the scenario's.
    return [{ name: `${kind}s`, kind, lanes: run.map(({ name }) => name) }];
  });
}
