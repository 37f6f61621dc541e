/** Describes the state of a running cluster. */

export { archiveLines } from '../archive/status-lines.ts';
export {
  advice,
  ask,
  type ClusterView,
  combineAnswers,
  divergedIds,
  hostLine,
  isWell,
  levelLine,
  machineLabel,
  machineLine,
  nameOf,
  STATUS_TIMEOUT_MS,
  title,
} from '../cluster-view.ts';
export { reportRows } from '../tables-view.ts';
