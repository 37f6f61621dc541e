/**
 * The types of a class that keeps its state on disk.
 *
 * @module seedraft/replica
 */
export type { MachineOnDisk, Row, RowRange, Rows } from './index.ts';
