export type { ClusterDefinition, ProgramsConfig, Settings } from './define.ts';
export { bundleProgram } from './loader/bundle.ts';
export { cachedBundle } from './loader/cached-bundle.ts';
export { enumFaultInBundle } from './loader/enums.ts';
export { OwnCode } from './loader/own-code.ts';
export { withAddonsSummarized } from './loader/packages.ts';
export { machinePathOf, realPathOf } from './loader/paths.ts';
export { type Cut, cutsIn, fromPackage, withPortableNames } from './loader/portable-bundle.ts';
export { Program } from './loader/program.ts';
export { Project, type SavedProject } from './loader/project.ts';
export { Resolver } from './loader/resolver.ts';
export { ScriptCache } from './loader/script-cache.ts';
export { ProjectCode } from './loader/sources.ts';
export { drive } from './run/drive.ts';
export type { HeldSocket } from './run/held-sockets.ts';
export type { Copies } from './run/installed-files.ts';
export {
  MEMBER,
  machinesOf,
  mayServeMachine,
  memberBundleKey,
  validatePrograms,
} from './run/machines.ts';
export { lacksOf } from './run/offered-faults.ts';
export { RealServers } from './run/real-servers.ts';
export { ProgramRecorder } from './run/recording/recorder.ts';
export { ProgramsSystem } from './run/system.ts';
export { ProgramWorld } from './run/world.ts';
export { ServerError } from './servers/frames.ts';
export { playReplies } from './servers/transcript.ts';
export { rsaKeyOf } from './shims/crypto/keys.ts';
export { seededCryptoOf } from './shims/crypto/seeded.ts';
