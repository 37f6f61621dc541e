/**
 * The examples' two-phase commit with the bug that its README plants: the coordinator sends its
 * decision before that is durable. A small wrapper adds the bug, so nothing has to be copied and
 * compiled.
 */

import config from '../../examples/two-phase-commit/seedraft.config.ts';
import {
  type Plan,
  type Protocol,
  type ProtocolMember,
  type ProtocolPorts,
  readScenario,
  record,
  run,
  scenarioToPlan,
  subjectOf,
} from '../../sim/src/index.ts';
import { withSomeSeed } from '../tools/seeds.ts';

const sound: Protocol = config.protocol;

function hastyMember(ports: ProtocolPorts): ProtocolMember {
  const member = sound.member(ports);
  if (ports.name !== 'n1') return member;
  return {
    state: () => member.state(),
    step(input) {
      const effects = member.step(input);
      const { records, ...held } = effects?.persist ?? {};
      return records === undefined ? effects : { ...held, persist: { records } };
    },
  };
}

export const soundProtocol: Protocol = sound;
export const hastyProtocol: Protocol = { ...sound, member: hastyMember };

/**
 * A plan with one fault and one lost message, in which n2 is told to Abort transaction 2 after n3
 * was told to Commit it.
 */
export function hastyPlan(): Plan {
  const attempt = (seed: string): Plan | false => {
    const plan = planOf(seed);
    return hasTheStory(plan) && plan;
  };
  return withSomeSeed(SENTENCE, 41, attempt, 1000);
}

const SENTENCE = 'n2 is told to Abort transaction 2, and n3 was told to Commit it';

/** Whether transaction 2 is the only one that gets votes, and its Commit to n2 is lost. */
function hasTheStory(plan: Plan): boolean {
  if (run(plan, { own: hastyProtocol }).sentence !== SENTENCE) return false;
  const { messages } = record(plan, { own: hastyProtocol }).recording;
  const votes = messages.filter(({ type, deliveredAt }) => type === 'Vote' && deliveredAt !== null);
  const commits = messages.filter(({ type }) => type === 'Commit');
  return votes.length === 2 && commits.map(({ lost }) => lost?.reason).join() === 'dropped,';
}

function planOf(seed: string): Plan {
  const read = readScenario({
    name: 'hasty',
    cluster: { voters: 3 },
    network: { drop: '30%' },
    workload: { keys: 2, timeout: '524ms', clients: 5, rate: 24, for: '700ms' },
    bytes: false,
    liveness: false,
    faults: [{ id: 2, at: '0ms', 'disk-error': { target: 'n1', restart: '100ms' } }],
  });
  if (!read.ok) throw new Error(read.problems[0]?.message);
  return scenarioToPlan(read.scenario, seed, subjectOf(hastyProtocol));
}
