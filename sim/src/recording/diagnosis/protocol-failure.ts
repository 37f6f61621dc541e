/**
 * A rule of a protocol was broken. The diagnosis is the part of the state that the rule's message
 * is about: what each member has there, what changed it, and what failed to change it.
 */
import { compare, isSame, type Path, pathText, valueAt } from '../../values/compare.ts';
import { copyOf } from '../../values/copy.ts';
import type { StateComparison } from '../format/recording.ts';
import { entryHistory } from './entry-history.ts';
import type { DiagnosisStep, Evidence, Findings } from './evidence.ts';
import { logConflict } from './log-conflict.ts';
import { mentionedChange } from './mentioned-change.ts';
import type { ProtocolLog, ProtocolStep } from './protocol-log.ts';
import { inputText, STEPS_PER_MEMBER, stepOf, touches } from './protocol-steps.ts';
import { code, comparisonOf, valueText } from './text.ts';

const MAX_DETAILS = 3;
/** A message may carry a whole state, so only so many steps are searched for an ignored one. */
const MAX_SEARCHED = 200;

export function protocolFailure({ protocol: log, recording, result }: Evidence): Findings {
  const { about, violation, isJudgedAtEnd } = recording.header;
  const { members } = about;
  const last = log.steps.at(-1);
  const failing = !isJudgedAtEnd && last?.event === violation ? last : null;
  const states = failing ? [aroundLastStep(log, failing)] : [];
  if (result.conflict) return logConflict(log, result.conflict, states);
  if (result.entryHistory?.steps.length)
    return { ...entryHistory(log, result.entryHistory), states };

  const isGuessed = !result.subject && !result.entryHistory;
  const mentioned = isGuessed ? mentionedChange(log, recording.header) : undefined;
  if (mentioned === undefined) {
    return { details: failing?.changes.length ? [`${stepOf(failing, []).why}.`] : [], states };
  }

  const { path, step } = mentioned;
  const changes = members.map((member) =>
    log.steps.filter((one) => one.member === member && touches(one, path)),
  );
  const ignored = members.flatMap((member) => ignoredMessage(log, member, path));
  const toStep = (one: ProtocolStep): DiagnosisStep => stepOf(one, path);

  // What a restart forgot and what a member ignored tell more than the last change does.
  const restarts = changes.at(-1)!.filter(({ input }) => input.type === 'Start');
  const latest = changes.flatMap((all) => all.slice(-1)).filter((one) => one !== restarts.at(-1));
  const details = [...restarts.slice(-1).map(toStep), ...ignored, ...latest.map(toStep)]
    .slice(0, MAX_DETAILS)
    .sort((one, other) => one.event - other.event)
    .map(({ event, why }) => `In event #${event}, ${why}.`);
  return {
    details: [...valuesAt(log, members, path), ...details],
    subject: pathText('', path),
    steps: [...changes.flatMap((all) => all.slice(-STEPS_PER_MEMBER)).map(toStep), ...ignored],
    isComplete: isJudgedAtEnd,
    ...(isJudgedAtEnd && { event: step.event }),
    states: failing ? states : [changesOf(step)],
  };
}

/** The latest message since the member's last change that has another value at this path. */
function ignoredMessage(log: ProtocolLog, member: string, path: Path): DiagnosisStep[] {
  const kept = valueAt(log.stateOf(member), path);
  for (const step of log.steps
    .filter((one) => one.member === member)
    .slice(-MAX_SEARCHED)
    .reverse()) {
    if (touches(step, path) || !step.isFollowed) break;
    if (step.input.type !== 'Receive') continue;

    // The path may begin at the message, or at one of its fields.
    const message = copyOf(step.input.message);
    const place = [[], ...compare(message, message).map((field) => field.path)]
      .map((start) => [...start, ...path])
      .find((one) => valueAt(message, one) !== undefined);
    if (place === undefined || isSame(valueAt(message, place), kept)) continue;
    const content = `${code(pathText('', place))} ${valueText(valueAt(message, place))}`;
    return [
      { event: step.event, why: `${inputText(step)} with ${content}, and keeps its own value` },
    ];
  }
  return [];
}

/** A sentence with each member's value at the path, unless none has one. */
function valuesAt(log: ProtocolLog, members: readonly string[], path: Path): string[] {
  const values = members.map((member) => valueAt(log.stateOf(member), path));
  if (values.every((value) => value === undefined)) return [];
  const texts = values.map((value, at) => `${valueText(value)} on ${members[at]}`);
  return [`${code(pathText('', path))} is ${texts.join(' and ')}.`];
}

function aroundLastStep(log: ProtocolLog, step: ProtocolStep): StateComparison {
  const about = { title: inputText(step), labels: ['before', 'after'] } as const;
  return comparisonOf(about, '', log.states.get(step.member)!);
}

/** Of an earlier step, only the changes are known. */
function changesOf(step: ProtocolStep): StateComparison {
  const rows = step.changes.map(({ path, values: [before, after] }) => ({
    path: pathText('', path),
    values: [valueText(before), valueText(after)] as const,
    isChanged: true,
  }));
  return { title: inputText(step), labels: ['before', 'after'], rows, leftOut: 0 };
}
