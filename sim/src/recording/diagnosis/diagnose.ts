/** Finds out what a violation means in the user's terms. Each kind of failure has its own file. */
import type { StateMachine } from 'seedraft/replica';
import type { MachineFinding } from '../../violations/machine.ts';
import { relevantOperations } from '../explanation/named-operations.ts';
import type { Diagnosis } from '../format/recording.ts';
import { fateOf, faultsOf, keysOf, onSameKey, operationSteps } from './circumstances.ts';
import { divergence } from './divergence.ts';
import type { Evidence, Findings } from './evidence.ts';
import { moduleState } from './module-state.ts';
import type { ProtocolLog } from './protocol-log.ts';
import { comparedWithReference } from './reference.ts';
import { rowHistory } from './row-history.ts';
import { code, operationText } from './terms.ts';
import { lastChange, stepsToLastChange, trailOf } from './trail.ts';
import { wrongAnswer } from './wrong-answer.ts';

/** What only some systems have. */
export interface Sources {
  /** Creates the machine of a class. */
  readonly create: (() => StateMachine) | null;
  readonly protocol: ProtocolLog | null;
}

/** Rules that are broken if members compute different states. */
const OF_MACHINES: ReadonlySet<string> = new Set(['S5', 'S18', 'S19', 'S20']);

/** The run must have broken a rule. */
export function diagnose(evidence: Evidence, sources: Sources): Diagnosis {
  const { rule, check, summary, sentence, violation, cause } = evidence.recording.header;
  const plain: Diagnosis = {
    headline: summary ?? sentence!,
    details: cause === undefined ? [] : [cause],
    kind: check ?? rule!,
    event: violation!,
    subject: null,
    steps: [],
    isComplete: false,
    states: [],
    history: [],
  };
  const found = {
    ...plain,
    ...(evidence.result.verdict === 'violation' && withOutsideCause(evidence, sources)),
  };
  // Programs have their own account, from what only their recorder knows.
  const own = evidence.recording.header.diagnosis;
  if (own !== undefined) {
    const details = [...found.details, ...own.details];
    return { ...found, details, steps: own.steps, isComplete: own.isComplete };
  }
  return { ...found, steps: found.steps.toSorted((one, other) => one.event - other.event) };
}

const LOCAL =
  'Likely cause: members differ in time zone and locale, and the machine uses them (see the note).';

/** What a class takes from outside explains members that differ better than any guess. */
function withOutsideCause(evidence: Evidence, sources: Sources): Findings {
  const found = findingsOf(evidence, sources);
  const { rule, finding, warnings = [] } = evidence.result;
  if (sources.create === null || (!OF_MACHINES.has(rule!) && rule !== 'LIN' && !finding))
    return found;

  const shared = moduleState(evidence, sources.create);
  const isLocal =
    !finding && warnings.some((text) => /depends on the (time zone|locale)/.test(text));
  if (shared === null && !isLocal) return found;
  const details = (found.details ?? []).filter((line) => !line.startsWith('Likely cause'));
  return {
    ...found,
    details: [...details, shared ?? LOCAL],
    kind: shared === null ? LOCAL : 'module state',
  };
}

function findingsOf(evidence: Evidence, { create, protocol }: Sources): Findings {
  const { result, recording, machines, system, again } = evidence;
  const { rule, finding, impossible, definition } = result;
  if (finding !== undefined) return machineMistake(evidence, finding);

  if (impossible !== undefined) {
    const wrong = wrongAnswer(evidence, impossible);
    const named = recording.operations.filter(({ id }) =>
      recording.header.about.operations.includes(id),
    );
    const disagreement = create === null ? null : comparedWithReference(named, create, again);
    if (disagreement === null) return wrong;
    // The machine answers correctly unless it has lost state, and that is the news.
    const { headline, details = [], ...lost } = divergence(evidence, disagreement);
    return {
      ...wrong,
      ...lost,
      details: [`${headline}.`, ...details],
      steps: [...(wrong.steps ?? []).slice(-1), ...(lost.steps ?? [])],
    };
  }

  if (system === 'protocol') return protocol?.findings(recording, definition !== undefined) ?? {};
  const { disagreement } = machines;
  if (disagreement !== null && OF_MACHINES.has(rule!)) return divergence(evidence, disagreement);
  return ofCluster(evidence);
}

/** A machine threw, or broke its contract or an invariant. */
function machineMistake(evidence: Evidence, finding: MachineFinding): Findings {
  const { terms, recording, result } = evidence;
  const { problem, state, advice, operation, invariant, location } = finding;
  const { about, violation } = recording.header;
  const [member = ''] = about.members;
  const failing = { event: violation!, why: `${member} runs ${code(operation)}` };
  const trail = trailOf(evidence, { member, event: failing.event }, failing.why);
  const nearby = stepsToLastChange(trail, terms);
  const ofRows = rowHistory(evidence, { member, event: failing.event }, trail, operation);
  // An invariant is about several rows, so the latest changes beside these matter too.
  const isKept = ({ why }: Diagnosis['steps'][number]): boolean =>
    (invariant !== undefined || ofRows.length === 0 || why.startsWith(failing.why)) &&
    !ofRows.some((step) => step.why === why);
  const steps = [...ofRows, ...nearby.filter(isKept)].sort((one, other) => one.event - other.event);
  return {
    headline: problem.replace(/\.$/, ''),
    details: [state && `State: ${state}`, advice].filter((line) => line !== undefined),
    kind: `${result.check} ${invariant ?? location ?? ''}`,
    steps: steps.at(-1)?.why.startsWith(failing.why) ? steps : [...steps, failing],
    isComplete: true,
    states: lastChange(trail, failing.why, terms),
  };
}

/** A rule about Raft, the storage or the clients: its operations, their key, and the faults. */
function ofCluster(evidence: Evidence): Findings {
  const { recording, system, terms } = evidence;
  const { about, violation } = recording.header;
  const served = recording.events[violation!]?.did.findLast(({ type }) => type === 'read');
  const read = recording.operations.find(
    ({ id }) => served?.type === 'read' && id === served.operation,
  );
  const others = relevantOperations(recording).filter((one) => one !== read);
  const details = [
    ...(read === undefined ? [] : [`The read is ${operationText(read, terms)} of ${read.client}.`]),
    ...others.slice(-2).map((one) => `${fateOf(evidence, one)}.`),
    ...faultsOf(evidence, about.members),
  ];

  const named = read ?? others.findLast(({ id }) => about.operations.includes(id));
  if (named === undefined || system !== 'store' || keysOf(named).length === 0) return { details };
  const steps = operationSteps(evidence, onSameKey(evidence, named));
  return { details, subject: String(keysOf(named)[0]), steps };
}
