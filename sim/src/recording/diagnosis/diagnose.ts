/** Says what went wrong in a failed run. Each kind of failure has its own file. */
import { identityText } from '../../violations/identity.ts';
import type { ImpossibleHistory } from '../../violations/impossible.ts';
import type { Diagnosis, RecordingHeader } from '../format/recording.ts';
import { USE_TIME } from './clock-skew.ts';
import { clusterFailure } from './cluster-failure.ts';
import { divergence } from './divergence.ts';
import { withEffects } from './effects.ts';
import type { Evidence, Findings } from './evidence.ts';
import { comparedWithReplay } from './lost-state.ts';
import { machineFailure } from './machine-failure.ts';
import { moduleState } from './module-state.ts';
import { protocolFailure } from './protocol-failure.ts';
import { repeatedRefusal } from './refusals.ts';
import { wrongAnswer } from './wrong-answer.ts';

/** Rules that are broken if members compute different states or results. */
const OF_DIVERGENCE: ReadonlySet<string> = new Set(['S5', 'S18', 'S19', 'S20']);

/**
 * The run must have broken a rule. `cause` is the diagnosis in one text, if it tells anything new.
 */
export function diagnose(evidence: Evidence): { diagnosis: Diagnosis; cause?: string } {
  const { summary, sentence, violation } = evidence.recording.header;
  const findings = {
    ...withEffects(evidence, findingsOf(evidence)),
    ...(evidence.needsSkew && { likelyCause: USE_TIME }),
  };
  const { likelyCause, ...found } = withTrace(findings, evidence.recording.header);
  const diagnosis: Diagnosis = {
    headline: summary ?? sentence!,
    kind: identityText(evidence.result.identity ?? { rule: evidence.result.rule! }),
    event: violation!,
    subject: null,
    isComplete: false,
    states: [],
    history: [],
    ...found,
    details: [...(found.details ?? []), ...(likelyCause === undefined ? [] : [likelyCause])],
    steps: (found.steps ?? []).toSorted((one, other) => one.event - other.event),
  };

  const { headline, details } = diagnosis;
  const isReworded = headline !== (summary ?? sentence);
  const cause = isReworded ? [`${headline}.`, ...details].join(' ') : likelyCause;
  return cause === undefined ? { diagnosis } : { diagnosis, cause };
}

/** The recorder of programs has traced their requests already (packages/programs). */
function withTrace(found: Findings, { diagnosis: trace }: RecordingHeader): Findings {
  if (trace === undefined) return found;
  const details = [...(found.details ?? []), ...trace.details];
  return { ...found, details, steps: trace.steps, isComplete: true };
}

function findingsOf(evidence: Evidence): Findings {
  const { result, recording, machines, system } = evidence;
  const { verdict, rule, finding, impossible } = result;
  if (verdict === 'liveness') {
    const likelyCause = repeatedRefusal(recording);
    return likelyCause === null ? {} : { likelyCause };
  }
  if (finding) return { ...machineFailure(evidence, finding), ...moduleState(evidence) };
  if (impossible) return { ...illegalHistory(evidence, impossible), ...moduleState(evidence) };
  if (system === 'protocol') return protocolFailure(evidence);
  if (!OF_DIVERGENCE.has(rule!)) return clusterFailure(evidence);

  const { disagreement } = machines;
  const found = disagreement ? divergence(evidence, disagreement) : clusterFailure(evidence);
  return { ...found, ...moduleState(evidence) };
}

/** A class that answers correctly without snapshots has lost state, which explains its answer. */
function illegalHistory(evidence: Evidence, impossible: ImpossibleHistory): Findings {
  const { recording, create, again } = evidence;
  const { operations, header } = recording;
  const wrong = wrongAnswer(evidence, impossible);
  const named = operations.filter(({ id }) => header.about.operations.includes(id));
  const disagreement = create && comparedWithReplay(named, create, again);
  if (disagreement === null) return wrong;

  const { headline, details = [], steps = [], ...lost } = divergence(evidence, disagreement);
  return {
    ...wrong,
    ...lost,
    details: [`${headline}.`, ...details],
    steps: [...(wrong.steps ?? []).slice(-1), ...steps],
  };
}
