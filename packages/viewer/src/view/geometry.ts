/** Sizes and positions in the diagram, in pixels. */
import { countWhile } from '../model/count-while.ts';
import type { Layout, Row } from '../model/layout.ts';
import type { RunModel } from '../model/run-model.ts';
import { type Column, columnsOf } from './columns.ts';
import { linesOf, rowText } from './row-text.ts';

/** The height of a row with one line, and of each further line. */
const ROW = 22;
const LINE = 15;
/** The width of a character in a row (styles.css), rounded up. */
const CHARACTER = 7;
/** On a narrow screen the text keeps this width, and the diagram scrolls. */
const NARROW_TEXT = 200;
/** Half the width of a member's band. */
export const HALF_BAND = 11;

const GUTTER = 122;
const FAULT_WIDTH = 9;
/** Below this width the times are hidden (styles.css). */
const PHONE = 600;
const PHONE_GUTTER = 56;
/** Room for the label to the right of a band or an operation. */
const LABEL = 30;
const NARROW = 92;
/** The width of a character in a lane's name, rounded up, and the longest name that is not cut. */
const NAME_CHARACTER = 8;
const LONGEST_NAME = 12;
/** Room for a role and a term after an upright name. */
const UPRIGHT_LABEL = 66;

export interface Geometry {
  readonly columns: readonly Column[];
  /** The column in which a lane is drawn, if the lane is shown. */
  columnOf(lane: string): Column | undefined;
  /** The height that the names of the lanes need if they must stand upright, and otherwise 0. */
  readonly uprightNames: number;
  /** The lanes are too close for text between them. */
  readonly isNarrow: boolean;
  /** Where the text of a row begins. */
  readonly textFrom: number;
  /** Returns the centre of an endpoint's lane. Events of the world are drawn among the faults. */
  x(endpoint: string): number;
  faultX(column: number): number;
  /** The least width of lanes and text together. */
  readonly width: number;
  /** The upper edge of a row. That of the row after the last is the height of all. */
  top(row: Row): number;
  /** The middle of a row's first line. */
  middle(row: Row): number;
  rowAt(y: number): Row;
}

/** Computes the geometry. The lanes share the width that the text leaves. */
export function geometryOf(model: RunModel, layout: Layout, width: number): Geometry {
  const { lanes, rows } = layout;
  const faultColumns = 1 + model.faults.reduce((most, { column }) => Math.max(most, column), 0);
  const gutter = width < PHONE ? PHONE_GUTTER : GUTTER;
  const lanesFrom = gutter + faultColumns * FAULT_WIDTH + 10;
  const columns = columnsOf(lanes, lanesFrom, width);
  const byLane = new Map(columns.flatMap((one) => one.lanes.map((lane) => [lane, one] as const)));
  const isNarrow = (columns.find(({ kind }) => kind === 'member')?.width ?? 0) < NARROW;

  const faultX = (column: number) => gutter + column * FAULT_WIDTH;
  const last = columns.at(-1);
  const lanesTo = last === undefined ? lanesFrom : last.x + last.width / 2;
  const textFrom = lanesTo + (last?.kind === 'member' || !isNarrow ? LABEL : 8);
  const textColumns = Math.floor((Math.max(NARROW_TEXT, width - textFrom) - 6) / CHARACTER);
  const tops = [0];
  for (const position of rows)
    tops.push(
      tops.at(-1)! + ROW + (linesOf(rowText(model, layout, position), textColumns) - 1) * LINE,
    );
  const top = (row: Row): number => tops[Math.max(0, Math.min(row, rows.length))]!;
  return {
    width: textFrom + NARROW_TEXT,
    top,
    middle: (row) => top(row) + ROW / 2,
    rowAt: (y) => countWhile(tops, (one) => one <= y) - 1,
    columns,
    columnOf: (lane) => byLane.get(lane),
    uprightNames: uprightNames(columns),
    isNarrow,
    textFrom,
    x: (endpoint) => byLane.get(endpoint)?.x ?? gutter + 3,
    faultX,
  };
}

function uprightNames(columns: readonly Column[]): number {
  const widthOf = ({ name }: Column): number => name.length * NAME_CHARACTER;
  const collide = (one: Column, next: Column | undefined): boolean =>
    next !== undefined && (widthOf(one) + widthOf(next)) / 2 + 4 > next.x - one.x;
  if (!columns.some((one, n) => collide(one, columns[n + 1]))) return 0;
  return UPRIGHT_LABEL + Math.min(LONGEST_NAME * NAME_CHARACTER, Math.max(...columns.map(widthOf)));
}
