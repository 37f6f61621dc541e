/**
 * The changes in the states of a protocol's members. A rule's message is all that is known of its
 * subject, so the part of the state is chosen whose path and value share most words with it.
 */
import type { ProtocolInput } from '../../protocol/protocol.ts';
import {
  compare,
  differencesOf,
  isSame,
  type Part,
  type Path,
  pathText,
  valueAt,
} from '../../values/compare.ts';
import { copyOf } from '../../values/copy.ts';
import { plain } from '../explanation/origins.ts';
import type { EventNumber, Recording } from '../format/recording.ts';
import type { Findings } from './evidence.ts';
import { changesText, code, comparisonOf, PLAIN_TERMS, valueText } from './terms.ts';

interface Step {
  readonly event: EventNumber;
  readonly member: string;
  readonly input: ProtocolInput;
  readonly changes: readonly Part[];
}

const MAX_CHANGES = 20;
const STEPS_PER_MEMBER = 5;
const MAX_TOLD = 3;

export class ProtocolLog {
  readonly #steps: Step[] = [];
  /** By member: its state before and after its latest step. A crash leaves them. */
  readonly #states = new Map<string, readonly [unknown, unknown]>();

  /** Records a step, and describes how it changed the state. Returns null if it did not. */
  note(event: EventNumber, member: string, input: ProtocolInput, state: unknown): string | null {
    const known = this.#states.get(member);
    const after = copyOf(state);
    const before = known === undefined ? after : known[1];
    const changes = differencesOf(before, after);
    this.#states.set(member, [before, after]);
    this.#steps.push({ event, member, input, changes: changes.slice(0, MAX_CHANGES) });
    return changes.length === 0 ? null : changesText('', changes, PLAIN_TERMS);
  }

  findings({ header }: Recording, isUsersRule: boolean): Findings {
    const last = this.#steps.at(-1);
    const isFailing =
      last !== undefined && !header.isJudgedAtEnd && last.event === header.violation;
    const states = isFailing
      ? [
          comparisonOf(
            { title: inputText(last), labels: ['before', 'after'] },
            '',
            this.#states.get(last.member)!,
            PLAIN_TERMS,
          ),
        ]
      : [];
    const change = isFailing && last.changes.length > 0 ? [`${stepText(last, [])}.`] : [];

    const { members } = header.about;
    const focus = isUsersRule ? this.#focus(header.sentence ?? '', members) : null;
    if (focus === null) return { details: change, states };

    const { path, step } = focus;
    const own = members.map((member) =>
      this.#steps.filter((one) => one.member === member && touches(one, path)),
    );
    const ignored = members.flatMap((member) => this.#ignored(member, path));
    const toStep = (one: Step) => ({ event: one.event, why: stepText(one, path) });

    // What a restart forgot and what a member ignored tell more than the last change does.
    const restart = own.at(-1)!.findLast(({ input }) => input.type === 'Start');
    const latest = own.flatMap((steps) => steps.slice(-1));
    const told = [
      ...(restart ? [toStep(restart)] : []),
      ...ignored,
      ...latest.filter((one) => one !== restart).map(toStep),
    ]
      .slice(0, MAX_TOLD)
      .sort((one, other) => one.event - other.event);
    const isHeld = members.some((one) => valueAt(this.#states.get(one)?.[1], path) !== undefined);
    return {
      details: [
        ...(isHeld ? [this.#valuesText(members, path)] : []),
        ...told.map(({ event, why }) => `In event #${event}, ${why}.`),
      ],
      subject: pathText('', path),
      steps: [...own.flatMap((all) => all.slice(-STEPS_PER_MEMBER)).map(toStep), ...ignored],
      isComplete: header.isJudgedAtEnd,
      ...(header.isJudgedAtEnd && { event: step.event }),
      states: [...states, ...this.#comparisons(members, isFailing ? null : step)],
    };
  }

  /** The latest of the changes that fit the message best, with the path of what holds it. */
  #focus(message: string, members: readonly string[]): { path: Path; step: Step } | null {
    const text = plain(message);
    const isMentioned = (words: string): boolean => text.includes(plain(words));
    let best: { path: Path; step: Step; score: number } | null = null;
    for (const step of this.#steps.filter(({ member }) => members.includes(member))) {
      for (const { path, values } of step.changes) {
        // The subject of a sentence is the member, not the part of its state.
        const named = path.filter(
          (one) => one !== `.${step.member}` && isMentioned(one.replace(/^\.(get|has)\(/, '')),
        );
        const isCurrent = isSame(values[1], valueAt(this.#states.get(step.member)![1], path));
        const score = named.length + Number(isMentioned(valueText(values[1], PLAIN_TERMS)));
        if (named.length === 0 || !isCurrent || score < (best?.score ?? 0)) continue;
        best = { path: path.slice(0, path.indexOf(named.at(-1)!) + 1), step, score };
      }
    }
    return best;
  }

  /**
   * The member's latest message that has something else at that place, and that changed nothing.
   */
  #ignored(member: string, path: Path): { event: EventNumber; why: string }[] {
    const own = valueAt(this.#states.get(member)?.[1], path);
    for (const step of this.#steps.toReversed()) {
      if (step.member !== member) continue;
      if (touches(step, path)) break;
      if (step.input.type !== 'Receive') continue;

      const message = copyOf(step.input.message);
      const places = [[], ...compare(message, message).map((part) => part.path)];
      const place = places
        .map((one) => [...one, ...path])
        .find((one) => valueAt(message, one) !== undefined);
      if (place === undefined || isSame(valueAt(message, place), own)) continue;
      const content = `${code(pathText('', place))} ${valueText(valueAt(message, place), PLAIN_TERMS)}`;
      return [{ event: step.event, why: `${inputText(step)} with ${content}, and keeps its own` }];
    }
    return [];
  }

  #valuesText(members: readonly string[], path: Path): string {
    const values = members.map((member) => {
      return `${valueText(valueAt(this.#states.get(member)?.[1], path), PLAIN_TERMS)} on ${member}`;
    });
    return `${code(pathText('', path))} is ${values.join(' and ')}.`;
  }

  /** The changes of a step, if one is given, and the final states of the first two members. */
  #comparisons(
    [one, other]: readonly string[],
    step: Step | null,
  ): NonNullable<Findings['states']> {
    const rows = (step?.changes ?? []).map(({ path, values: [before, after] }) => ({
      path: pathText('', path),
      values: [valueText(before, PLAIN_TERMS), valueText(after, PLAIN_TERMS)] as const,
      isChanged: true,
    }));
    const change =
      step === null
        ? []
        : [{ title: inputText(step), labels: ['before', 'after'] as const, rows, leftOut: 0 }];
    if (other === undefined) return change;

    const states = [this.#states.get(one!)?.[1], this.#states.get(other)?.[1]] as const;
    const about = {
      title: 'Both states at the end',
      labels: [`on ${one}`, `on ${other}`] as const,
    };
    return [...change, comparisonOf(about, '', states, PLAIN_TERMS)];
  }
}

/** Whether one of the paths continues the other. */
const overlaps = (one: Path, other: Path): boolean =>
  one.every((step, at) => at >= other.length || step === other[at]);

const touches = ({ changes }: Step, path: Path): boolean =>
  changes.some((change) => overlaps(change.path, path));

function stepText(step: Step, path: Path): string {
  const changes = step.changes.filter((change) => overlaps(change.path, path));
  return `${inputText(step)}: ${changesText('', changes, PLAIN_TERMS)}`;
}

function inputText({ member, input }: Step): string {
  switch (input.type) {
    case 'Start':
      return `${member} starts again`;
    case 'Receive':
      return `${member} receives ${input.message.type} from ${input.from}`;
    case 'Request':
      return `${member} is asked ${code(PLAIN_TERMS.call(input.request.f, input.request.input))}`;
    case 'Persisted':
      return `a write of ${member} is durable`;
    case 'Tick':
      return `the deadline of ${member} passes`;
  }
}
