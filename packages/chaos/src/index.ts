/** What other packages import. */
export { CHAOS_APIS, type ChaosApi } from './apis.ts';
export {
  CHAOS_CLASSES,
  DEFAULT_CLASSES,
  drawSchedule,
  refusalOfClass,
  whyNoTarget,
} from './classes.ts';
export { ChaosFolder } from './folder.ts';
export { type ChaosMachine, chaosMachineOf } from './machine.ts';
export { type ChaosReport, chaosJson, chaosProgress, chaosText } from './report.ts';
export { type ChaosResult, runChaos } from './run.ts';
export { chaosPlan, flagScenario, refusalsOf } from './scenario.ts';
export { SLOW_CLASS, SLOW_SUMMARY, SLOW_WORDS } from './slow-callers.ts';
