/** Presents a run as text or as a page. */

export { withUntested } from '../campaign/exercised.ts';
export { ExercisedSums, type JudgedResult } from '../campaign/untested.ts';
export { verdictExit } from '../campaign/verdict.ts';
export { failing } from '../campaign/waivers.ts';
export { historyEvents } from '../history-file.ts';
export { recordFailure, recordRun } from '../report/record-run.ts';
export { drawFailure, writeReport } from '../report/write.ts';
export {
  type Explanation,
  explain,
  explanationJson,
  explanationNdjson,
  explanationText,
} from '../reporters/explanation.ts';
export { knownNotes } from '../reporters/known.ts';
export { allowingLine, alsoInLines, raceText, searchLines } from '../reporters/races.ts';
export { runWithStory } from '../reporters/recent-events.ts';
export { runJson, runText } from '../reporters/run.ts';
export { hardlyRan, importPath } from '../reporters/search.ts';
export { shivizLog } from '../reporters/shiviz.ts';
export { type ShrunkReport, shrunkJson, shrunkText } from '../reporters/shrunk.ts';
export { untestedLines } from '../reporters/untested.ts';
export { agreementOf } from '../run-folder/agreement.ts';
export { REPORT_FILE } from '../run-folder/record.ts';
