/** What a thread needs to check a config and find its files. It loads no shims and no compiler. */
export { machinePathOf } from './loader/paths.ts';
export { Project, type SavedProject } from './loader/project.ts';
export { Resolver } from './loader/resolver.ts';
export type { Copies } from './run/installed-files.ts';
export {
  impossibleFaults,
  machinesOf,
  mayServeMachine,
  memberBundleKey,
  validatePrograms,
} from './run/machines.ts';
