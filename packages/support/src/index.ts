/** What other packages import. */

export { type BuildIdentity, buildIdentity, projectCommit } from './build-identity.ts';
export {
  type Attached,
  type Attachments,
  type Bundle,
  bundleConfig,
  bundleModule,
  bundleToImport,
} from './bundle.ts';
export { isBundled, KEEP_OUTSIDE_BUNDLE } from './bundled.ts';
export { blue, bold, cyan, dim, green, magenta, red, yellow } from './colours.ts';
export { type EnvFile, parseEnvFile } from './env-file.ts';
export { environmentFailure } from './environment-failure.ts';
export { sanitize, sanitizeBlock, sanitizeJson, sanitizeLine } from './escape.ts';
export { EndlessProgram, EXIT, EXIT_MEANINGS, UsageError } from './exit-codes.ts';
export {
  defaultOf,
  describeWithLocation,
  importDefault,
  userFilesOf,
  userPositionOf,
} from './import-bundle.ts';
export { importCached } from './import-cached.ts';
export { TOP, version } from './installation.ts';
export { importBundle } from './link-bundle.ts';
export { observeReads } from './observe-reads.ts';
export { loadsOtherModules } from './other-modules.ts';
export { ownCode } from './own-code.ts';
export { type FoundManager, foldersUp, isRepository, packageManager } from './package-manager.ts';
export { preload } from './preload.ts';
export { fileProblem, readInput } from './read-input.ts';
export { readLines } from './read-lines.ts';
export { readText } from './read-text.ts';
export { readYaml } from './read-yaml.ts';
export { importRepeatable, repeatable } from './repeatable-bundle.ts';
export { replaceFile } from './replace-file.ts';
export {
  contentsOf,
  holdsCredential,
  isOfPackage,
  learnAround,
  learnFile,
  learnWhileLoading,
  type SecretFiles,
} from './secrets/learn.ts';
export { hasSecret, masked, maskedValue } from './secrets/masked.ts';
export { Masks } from './secrets/masks.ts';
export { withCredentials, withPlaceholders } from './secrets/placeholders.ts';
export { credentialsOfEnvironment, isEnvFile } from './secrets/sources.ts';
export { spellingsOf } from './secrets/spellings.ts';
export { SeenTexts } from './seen-texts.ts';
export {
  commandLine,
  safeName,
  shellWord,
  shownPath,
  withLocalCommands,
  withSlashes,
} from './shell.ts';
export { INTERRUPTIBLE_LOOPS, SIMULATING, SIMULATOR_FLAGS } from './simulator-flags.ts';
export {
  loadWithStandIns,
  mayChangeSize,
  useStandIns,
  withStandIns,
} from './stand-ins/stand-ins.ts';
export { ROW_TIMEOUT, timeLimit } from './time-limit.ts';
export { setV8Flags } from './v8-flags.ts';
export { wholeNumber } from './whole-number.ts';
export { removePartialFile, writeProblem } from './write-problem.ts';
