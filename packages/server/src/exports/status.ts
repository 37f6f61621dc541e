/** Describes the state of a running cluster. */

export { archiveLines } from '../archive/status-lines.ts';
export {
  type Answer,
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
  mostAnswering,
  nameOf,
  STATUS_TIMEOUT_MS,
  title,
} from '../cluster-view.ts';
export { reportRows } from '../tables-view.ts';
