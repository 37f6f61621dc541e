/**
 * Finds the options of a protocol that have no effect. Released protocols have some, so they run.
 */

import { nearest } from '../../../packages/basics/src/index.ts';
import { classesOf, FAULTS, KNOB_CLASSES } from '../faults/index.ts';
import type { Protocol, ProtocolOperation } from './protocol.ts';

/** The warning for each ignored option, by the option's name. */
export type Ignored = readonly (readonly [option: string, warning: string])[];

const OPTIONS = Object.keys({
  name: 0,
  members: 0,
  sizes: 0,
  roles: 0,
  serving: 0,
  mayBeDown: 0,
  recovering: 0,
  clockDriftBound: 0,
  moments: 0,
  messages: 0,
  sendsToSelf: 0,
  member: 0,
  rules: 0,
  workload: 0,
  model: 0,
  history: 0,
  leads: 0,
  without: 0,
  faults: 0,
  mayLose: 0,
  recovers: 0,
  settles: 0,
} satisfies Record<keyof Protocol, 0>);

export const OPERATION_KEYS = Object.keys({
  f: 0,
  input: 0,
  to: 0,
  readOnly: 0,
  retry: 0,
} satisfies Record<keyof ProtocolOperation, 0>);

/** The keys of programs and machines, with their counterparts in a protocol. */
const COUNTERPARTS: ReadonlyMap<string, string> = new Map([
  ['sometimes', 'moments'],
  ['always', 'rules'],
  ['eventually', 'rules'],
  ['invariants', 'rules'],
]);

export function ignoredOptions(protocol: Protocol): Ignored {
  const { without = [], faults = [], members } = protocol;
  const excludable = [
    ...FAULTS.flatMap((fault) => [fault.name, fault.group, ...classesOf(fault)]),
    ...KNOB_CLASSES,
    'bandwidth',
    ...faults.map((name) => `own:${name}`),
  ];
  const listed: readonly number[] = typeof members === 'object' ? members : [];
  return [
    ...unknownAmong(Object.keys(protocol), OPTIONS, 'an option of defineProtocol'),
    ...unknownAmong(without, excludable, 'a fault that the option without can exclude'),
    ...(listed.length > 2
      ? [
          [
            `members[2]`,
            `members takes a range of only two numbers; for a list, write sizes: [${listed.join(', ')}]`,
          ] as const,
        ]
      : []),
  ];
}

export function unknownAmong(
  given: readonly string[],
  known: readonly string[],
  what: string,
): Ignored {
  return given
    .filter((word) => !known.includes(word))
    .map((word) => {
      const meant = nearest(COUNTERPARTS.get(word) ?? word, known);
      return [
        word,
        `${word} is not ${what}, and is ignored${meant ? `; did you mean ${meant}?` : ''}`,
      ];
    });
}
