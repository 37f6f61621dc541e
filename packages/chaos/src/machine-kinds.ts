/** How a chaos test differs between a definition with tables and a replayed machine. */

import type { UserSystem } from '../../../sim/src/index.ts';
import { type Answer, decodeAnswer, type Rejection } from '../../machine/src/index.ts';
import { checkMachineHistory } from './machine-history.ts';
import { checkTablesHistory, hasNotRun } from './tables-history.ts';

export interface MachineKind {
  readonly checkHistory: typeof checkMachineHistory;
  /** Whether an answer says that the member has not run the operation. */
  hasNotRun(answer: unknown): boolean;
  /** Returns the text of the exception that an answer reports, or null if it reports none. */
  exceptionIn(answer: unknown): string | null;
}

const TABLES: MachineKind = {
  checkHistory: checkTablesHistory,
  hasNotRun,
  exceptionIn: (answer) =>
    (answer as Answer)[1] === 'MACHINE_ERROR'
      ? String((decodeAnswer(answer) as Rejection).details)
      : null,
};

/** A replayed definition or a class may use those rejection codes for its own purposes. */
const REPLAYED: MachineKind = {
  checkHistory: checkMachineHistory,
  hasNotRun: () => false,
  exceptionIn: () => null,
};

export const machineKind = (system: UserSystem): MachineKind =>
  system.hasTables ? TABLES : REPLAYED;
