/**
 * The members of a user's protocol at the selected event: state and durable records, with this
 * event's changes highlighted.
 */
import type { MemberState, Texts } from '../../../../sim/src/index.ts';
import type { RunModel } from '../model/run-model.ts';
import type { States } from '../model/state-timeline.ts';
import { statusLabel } from './format.ts';

/** Only the last this many records are shown, plus those that changed. */
const MAX_RECORDS = 12;

export function UserMembers(props: {
  readonly model: RunModel;
  readonly states: States;
  readonly before: States;
}) {
  const { model, states, before } = props;
  const { members, about, drivers } = model.run.recording.header;
  return (
    <section class="own-members">
      <h2>{drivers ? 'Programs' : 'Members'}</h2>
      {members.map(({ name }) => (
        <UserMember
          key={name}
          name={name}
          isNamed={about.members.includes(name)}
          label={labelOf(states.get(name), model)}
          state={states.get(name)}
          was={before.get(name)}
        />
      ))}
    </section>
  );
}

function labelOf(state: MemberState | undefined, { run }: RunModel): string {
  return state === undefined ? 'not started yet' : statusLabel(state, false, run.recording.header);
}

function UserMember(props: {
  readonly name: string;
  readonly isNamed: boolean;
  readonly label: string;
  readonly state: MemberState | undefined;
  readonly was: MemberState | undefined;
}) {
  const { name, isNamed, label, state, was } = props;
  const { fields = {}, records = {} } = state?.own ?? {};
  return (
    <div class={`own-member ${state?.status ?? 'down'}`} data-member={name}>
      <h3 class="own-heading">
        <b class={isNamed ? 'own-name named' : 'own-name'}>{name}</b> <small>{label}</small>
      </h3>
      <Values texts={fields} before={was?.own?.fields} />
      {Object.keys(records).length > 0 && <h4 class="own-heading disk">on its disk</h4>}
      <Values texts={records} before={was?.own?.records} limit={MAX_RECORDS} />
    </div>
  );
}

function Values(props: {
  readonly texts: Texts;
  readonly before: Texts | undefined;
  readonly limit?: number;
}) {
  const { texts, before = {}, limit = Infinity } = props;
  const isNew = ([key, text]: readonly [string, string]): boolean =>
    !Object.hasOwn(before, key) || before[key] !== text;
  const all = Object.entries(texts);
  const gone = Object.keys(before).filter((key) => !Object.hasOwn(texts, key));
  const shown = all.filter((one, n) => n >= all.length - limit || isNew(one));
  return (
    <dl class="own-values">
      {shown.map(([key, text]) => (
        <div key={key} class="own-line">
          <dt class="own-key">{key}</dt>
          <dd class={isNew([key, text]) ? 'own-value new' : 'own-value'}>{text}</dd>
        </div>
      ))}
      {all.length > shown.length && (
        <div class="own-line">
          <dt class="own-key">{all.length - shown.length} more records</dt>
        </div>
      )}
      {gone.map((key) => (
        <div key={key} class="own-line">
          <dt class="own-key">{key}</dt>
          <dd class="own-value gone">removed</dd>
        </div>
      ))}
    </dl>
  );
}
