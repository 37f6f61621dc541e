/** Sizes and positions in the diagram, in pixels. */
import { barColumns, type PlacedFault } from '../model/faults.ts';
import type { Layout, Row } from '../model/layout.ts';
import { type PlacedOperation, placedOperations } from '../model/operations.ts';
import type { RunModel } from '../model/run-model.ts';

export const ROW = 22;
/** Half the width of a member's band. */
export const HALF_BAND = 11;

const GUTTER = 122;
const FAULT_WIDTH = 9;
const MIN_TEXT = 380;
const NARROW = 92;
const LANE = { min: 40, max: 104 } as const;

export interface Geometry {
  readonly faults: readonly PlacedFault[];
  readonly operations: readonly PlacedOperation[];
  /** The lanes are too close for text between them. */
  readonly isNarrow: boolean;
  /** Where the text of a row begins. */
  readonly textFrom: number;
  /** Returns the centre of an endpoint's lane. Events of the world are drawn among the faults. */
  x(endpoint: string): number;
  faultX(column: number): number;
}

/** Computes the geometry. The lanes share the width that the text leaves. */
export function geometryOf(model: RunModel, width: number): Geometry {
  const { lanes } = model;
  const faults = barColumns(model);
  const columns = 1 + Math.max(0, ...faults.map(({ column }) => column));
  const lanesFrom = GUTTER + columns * FAULT_WIDTH + 10;
  const share = (width - lanesFrom - MIN_TEXT) / Math.max(1, lanes.length);
  const laneWidth = Math.max(LANE.min, Math.min(LANE.max, share));
  const middle = new Map(
    lanes.map(({ name }, n) => [name, lanesFrom + laneWidth * (n + 0.5)] as const),
  );
  const faultX = (column: number) => GUTTER + column * FAULT_WIDTH;
  return {
    faults,
    operations: placedOperations(model),
    isNarrow: laneWidth < NARROW,
    textFrom: lanesFrom + laneWidth * lanes.length + 8,
    x: (endpoint) => middle.get(endpoint) ?? GUTTER + 3,
    faultX,
  };
}

export const middleOf = (row: Row): number => row * ROW + ROW / 2;

export const heightOf = ({ rows }: Layout): number => rows.length * ROW;
