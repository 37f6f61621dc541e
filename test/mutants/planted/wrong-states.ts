/** Bugs by which a member serves or leads with a state that cannot serve, or stops without need. */
import type { Mutant } from '../mutant.ts';

const WRONG_STATES = ['disks/wrong-states'];
const source = 'seedraft 0.9.0';

export const wrongStates: readonly Mutant[] = [
  {
    id: 'DIVERGED-SERVES',
    title: 'members whose states differ without a majority go on serving',
    file: 'packages/replica/src/guards/dispute.ts',
    find: 'this.#rounds >= ROUNDS &&',
    replace: 'this.#rounds >= Infinity * ROUNDS &&',
    expectedRule: 'S23',
    scenarios: WRONG_STATES,
    source,
  },
  {
    id: 'CORRUPT-SERVES',
    title: 'a member serves corrupt rows until their repair begins',
    file: 'packages/replica/src/state/state.ts',
    find: 'this.awaitsRepair || this.disk?.isCorrupt === true;',
    replace: 'this.awaitsRepair || this.disk?.isUnusable === true;',
    expectedRule: 'S23',
    scenarios: WRONG_STATES,
    source,
  },
  {
    id: 'VERDICT-FORGOTTEN',
    title: 'a member that a majority has contradicted serves again after a restart',
    file: 'packages/replica/src/guards/verdicts.ts',
    find: "if (this.#kept.includes('disputed'))",
    replace: "if (this.#kept.includes('disputed', 9))",
    expectedRule: 'S23',
    scenarios: WRONG_STATES,
    source,
  },
  {
    id: 'CORRUPT-SUCCESSOR',
    title: 'a member whose state is wrong takes over the lead',
    file: 'packages/replica/src/loop.ts',
    find: '!member.state.isWrong && !isRestoring',
    replace: '!member.state.isSuspended && !isRestoring',
    expectedRule: 'S26',
    scenarios: WRONG_STATES,
    source,
  },
  {
    id: 'RESTORING-LEADER',
    title: 'a member that loads a snapshot takes over the lead',
    file: 'packages/replica/src/loop.ts',
    find: "if (input.rpc.type === 'TimeoutNow') this.#reportFitness(input.at);",
    replace:
      "if (input.rpc.type === 'TimeoutNow') { this.#reportFitness(input.at); if (!member.state.isWrong) this.#step({ type: 'Fitness', at: input.at, isFit: true }); }",
    expectedRule: 'S26',
    scenarios: ['snapshots/restoring-successor'],
    source,
  },
  {
    id: 'UPGRADE-DISPUTED',
    title: 'the digest of another version of a class counts against a member',
    file: 'packages/replica/src/guards/state-comparison.ts',
    find: '(report) => this.#counts(report));',
    replace: '(report) => this.#counts({ ...report, version: this.#version }));',
    expectedRule: 'S23',
    scenarios: ['membership/other-digests'],
    source: 'an upgrade may change the digest of a state',
  },
];
