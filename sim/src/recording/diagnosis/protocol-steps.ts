/** Tells what a step of a protocol's member did to a part of its state. */
import type { Path } from '../../values/compare.ts';
import { callText } from '../../values/show.ts';
import type { DiagnosisStep } from './evidence.ts';
import type { ProtocolStep } from './protocol-log.ts';
import { changesText, code } from './text.ts';

export const STEPS_PER_MEMBER = 5;

/** Whether one of the paths continues the other. */
const overlaps = (one: Path, other: Path): boolean =>
  one.every((step, at) => at >= other.length || step === other[at]);

export const touches = ({ changes }: ProtocolStep, path: Path): boolean =>
  changes.some((change) => overlaps(change.path, path));

export function stepOf(step: ProtocolStep, path: Path): DiagnosisStep {
  const changes = step.changes.filter((change) => overlaps(change.path, path));
  return { event: step.event, why: `${inputText(step)}: ${changesText('', changes)}` };
}

export function inputText({ member, input }: ProtocolStep): string {
  switch (input.type) {
    case 'Start':
      return `${member} starts again`;
    case 'Receive':
      return `${member} receives ${input.message.type} from ${input.from}`;
    case 'Request':
      return `${member} is asked ${code(callText(input.request.f, input.request.input))}`;
    case 'Persisted':
      return `a write of ${member} is durable`;
    case 'Tick':
      return `the deadline of ${member} passes`;
  }
}
