/** The members' states at the selected event, with this event's changes highlighted. */
import type { MemberState } from '../../../../sim/src/index.ts';
import { lastIndex } from '../model/log-grid.ts';
import type { RunModel } from '../model/run-model.ts';
import type { States } from '../model/state-timeline.ts';
import { onTerm, raftMembers, roleText } from './format.ts';

type Column = readonly [
  title: string,
  tooltip: string,
  of: (state: MemberState) => string | number,
];

const COLUMNS: readonly Column[] = [
  ['role', 'The role of the member, unless it is down, paused or gone', roleText],
  ['term', 'The current term of the member (currentTerm)', ({ term }) => term],
  [
    'vote',
    'The candidate that the member voted for in this term (votedFor)',
    ({ votedFor }) => votedFor ?? '·',
  ],
  ['leader', 'The leader that the member follows', ({ leader }) => leader ?? '·'],
  ['last', 'The index of the last entry in the log', lastIndex],
  [
    'durable',
    'The last entry that the member knows to be on its disk',
    ({ durableIndex }) => durableIndex,
  ],
  [
    'commit',
    'The last entry that the member knows to be committed (commitIndex)',
    ({ commitIndex }) => commitIndex,
  ],
  [
    'applied',
    'The last entry that the state machine has applied (lastApplied)',
    ({ lastApplied }) => lastApplied,
  ],
];

export function Members(props: {
  readonly model: RunModel;
  readonly states: States;
  readonly before: States;
}) {
  const { model, states, before } = props;
  const { about } = model.run.recording.header;
  return (
    <section>
      <h2>Members</h2>
      <table class="members">
        <thead>
          <tr>
            <th scope="col">
              <span class="hidden">member</span>
            </th>
            {COLUMNS.map(([title, tooltip]) => (
              <th key={title} scope="col" title={tooltip}>
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {raftMembers(model.run.recording.header).map((name) => {
            const [state, was] = [states.get(name), before.get(name)];
            return (
              <tr key={name} class={state === undefined ? 'unborn' : state.status}>
                <th scope="row" class={about.members.includes(name) ? 'named' : ''}>
                  {name}
                </th>
                {COLUMNS.map(([title, , of]) => {
                  const value = state === undefined ? '' : of(state);
                  const isNew = state !== undefined && (was === undefined || of(was) !== value);
                  const isTerm = title === 'term' && state !== undefined;
                  return (
                    <td
                      key={title}
                      class={`${isNew ? 'new' : ''} ${title}`}
                      style={isTerm ? onTerm(state.term) : {}}
                    >
                      {value}
                    </td>
                  );
                })}
              </tr>
            );
          })}
        </tbody>
      </table>
    </section>
  );
}
