/** What other packages import. */
export { CHAOS_APIS, type ChaosApi } from './apis.ts';
export { CHAOS_CLASS_NAMES, CHAOS_CLASSES, type ChaosClassName, drawSchedule } from './classes.ts';
export { ChaosFolder } from './folder.ts';
export { type ChaosMachine, chaosMachineOf } from './machine.ts';
export { type ChaosReport, chaosJson, chaosProgress, chaosText } from './report.ts';
export { type ChaosResult, runChaos } from './run.ts';
export { chaosPlan, flagScenario, refusalsOf, whyNoPause } from './scenario.ts';
export { SLOW_CLASS, SLOW_SUMMARY } from './slow-callers.ts';
