/** What other packages import. */
export {
  type CampaignOptions,
  type CampaignProgress,
  type CampaignResult,
  runCampaign,
} from './campaign/campaign.ts';
export { Driver } from './campaign/driver.ts';
export { withUntested } from './campaign/exercised.ts';
export {
  DETAILED_FAILURES,
  type DetailedFailure,
  FailureSaver,
} from './campaign/failure-detail.ts';
export { RunSample } from './campaign/sample.ts';
export {
  formatSeeds,
  HIGHEST_SEED,
  OPEN_SEEDS,
  parseSeeds,
  type SeedRange,
  type Shard,
  seedsIn,
  seedsOfShard,
} from './campaign/seeds.ts';
export type { CampaignWork, ScenarioSource } from './campaign/task.ts';
export { loadErrands, Threads } from './campaign/threads.ts';
export type { UnitResult } from './campaign/unit.ts';
export { isFinding, isFoundBySearch, withoutRepeatsOfSearch } from './campaign/unit.ts';
export { seedOf, sourceOf } from './campaign/unit-numbers.ts';
export { Unreached } from './campaign/unreached.ts';
export { ExercisedSums, type JudgedResult, type Untested } from './campaign/untested.ts';
export { verdictExit } from './campaign/verdict.ts';
export {
  FULL_SEEDS,
  FULL_SEEDS_WITH_SEARCH,
  failing,
  fullSeedsOf,
} from './campaign/waivers.ts';
export {
  type Config,
  configOf,
  defineConfig,
  type MachineConfig,
  machineSystemOf,
  type ProtocolConfig,
  subjectOfConfig,
  systemOf,
  validateConfig,
} from './config/define.ts';
export {
  type ActiveConfig,
  activate,
  findConfig,
  loadConfig,
  NO_CONFIG,
  reload,
  runBundle,
  warningsOf,
} from './config/load.ts';
export { CONFIG_FILE, findDefaultConfig, locateConfig, testedName } from './config/locate.ts';
export { campaignLine, FORMAT_WITHOUT_SHARDS } from './corpus/identity.ts';
export { judge } from './corpus/judge.ts';
export { type CorpusLine, isTorn, parseLine } from './corpus/line.ts';
export { CorpusRecorder, linesText } from './corpus/recorder.ts';
export { withWatchdog } from './endless/main-thread.ts';
export type { FuzzRequest } from './errands/conclude.ts';
export { type Assumptions, checkHistory } from './histories/check.ts';
export { findHistory } from './histories/find.ts';
export { chooseModel, MODEL_CHOICES } from './histories/models.ts';
export { readHistory } from './histories/read.ts';
export { historyEvents } from './history-file.ts';
export { detectLayout, type Layout } from './init/layout.ts';
export { type Template, templates } from './init/templates.ts';
export { webIgnoreFile, webManifest, webTemplates } from './init/web.ts';
export { ignoringPromises, inOwnTask } from './machine/checks/promises.ts';
export type { DefinitionConfig } from './machine/config.ts';
export {
  type NumberConstraints,
  numberPool,
  type StringConstraints,
  stringDomain,
  stringPool,
} from './machine/inputs/pools.ts';
export { agree } from './machine/model.ts';
export type { Deadline } from './machine/tables/application.ts';
export type { EntryInput, TimerRun } from './machine/tables/timeline.ts';
export { showRequest, showReturned } from './machine/view.ts';
export type { RunsWithoutCluster } from './machine/without-cluster.ts';
export type { RemotePrograms } from './programs/remote.ts';
export { type SavedRace, saveRaces } from './programs/saved-races.ts';
export { recordFailure, recordRun } from './report/record-run.ts';
export { drawFailure, writeReport } from './report/write.ts';
export { brokenText, campaignProgress, runCommand } from './reporters/campaign-progress.ts';
export {
  type Explanation,
  explain,
  explanationJson,
  explanationNdjson,
  explanationText,
} from './reporters/explanation.ts';
export { type Explored, exploreJson, exploreProgress, exploreText } from './reporters/explore.ts';
export { causeLines } from './reporters/failure.ts';
export { annotation } from './reporters/github.ts';
export { knownNotes } from './reporters/known.ts';
export { plural, terminalWidth, wrap } from './reporters/layout.ts';
export { type Publication, type PublishFlags, publicationOf } from './reporters/publication.ts';
export { allowingLine, alsoInLines, raceText, searchLines } from './reporters/races.ts';
export { runWithStory } from './reporters/recent-events.ts';
export { runJson, runText } from './reporters/run.ts';
export { hardlyRan, importPath } from './reporters/search.ts';
export { shivizLog } from './reporters/shiviz.ts';
export { type ShrunkReport, shrunkJson, shrunkText } from './reporters/shrunk.ts';
export { statusLine } from './reporters/status-line.ts';
export { columns, facts, table } from './reporters/table.ts';
export { untestedLines, untestedText } from './reporters/untested.ts';
export { agreementOf } from './run-folder/agreement.ts';
export {
  assertSameSecrets,
  configNeeded,
  lacksConfig,
  type RecordedRun,
  type RunFolder,
  readRecordedRun,
  readRunFolder,
} from './run-folder/read.ts';
export { RECORD_FILE, REPORT_FILE, SAVED_CONFIG_FILE } from './run-folder/record.ts';
export { assertWritable, unwritable } from './run-folder/writable.ts';
export {
  createFolder,
  type KeptRun,
  runFolderName,
  SHRUNK,
  writeRunFolder,
  writeShrunkFolder,
} from './run-folder/write.ts';
export { type FileProblem, parseScenario, type ScenarioFile } from './scenario-file.ts';
export { findScenarios, loadScenario, RACES } from './scenarios.ts';
export { seedOfShrunk } from './shrink/artifacts.ts';
export { type ShrinkInWorkerOptions, shrinkInWorker } from './shrink/shrink-in-worker.ts';
export {
  type ShrinkRunOptions,
  type ShrunkRun,
  shrinkRun,
  shrunkRunOf,
} from './shrink/shrink-run.ts';
export { Learning } from './steering/learning.ts';
export { Steering } from './steering/steering.ts';
export { type ScenarioConstraints, scenarios } from './testing/arbitraries.ts';
export { assertFixed } from './testing/assert-fixed.ts';
export {
  assertLinearizable,
  assertPass,
  describeRun,
  type FailureDetails,
  SimulationFailure,
} from './testing/failure-message.ts';
export {
  type CommandConstraints,
  type MachineCommand,
  machineCommands,
  runCommands,
} from './testing/machine-commands.ts';
export { matchers, type SimulationMatchers } from './testing/matchers.ts';
export {
  type ScenarioRunOptions,
  type ScenarioTest,
  scenarioTests,
} from './testing/scenario-tests.ts';
export { simulate } from './testing/simulate.ts';
export {
  type TestCalls,
  type TestEffect,
  type TestMachine,
  testMachine,
} from './testing/test-machine.ts';
export { type ScenarioTestOptions, testScenario } from './testing/vitest-tests.ts';
