/** Describes the state of a running cluster. */

export { archiveLines } from '../archive/status-lines.ts';
export { advice } from '../status/advice.ts';
export { type Answer, ask, STATUS_TIMEOUT_MS } from '../status/ask.ts';
export { type ClusterView, combineAnswers, mostAnswering, nameOf } from '../status/cluster-view.ts';
export { divergedIds, isWell } from '../status/health.ts';
export { hostLine, levelLine, machineLabel, machineLine, title } from '../status/summary.ts';
export { reportRows } from '../tables-view.ts';
