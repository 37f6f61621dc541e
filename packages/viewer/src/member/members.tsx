import type { ReportedMember } from './cluster-report.ts';
import { count } from './format.ts';

export function Members({ members }: { readonly members: readonly ReportedMember[] }) {
  const furthest = Math.max(1, ...members.map(({ appliedIndex }) => appliedIndex ?? 0));
  return (
    <ul class="members" aria-label="Members">
      {members.map((member) => (
        <Member key={`${member.id} ${member.name}`} member={member} furthest={furthest} />
      ))}
    </ul>
  );
}

function Member(props: { readonly member: ReportedMember; readonly furthest: number }) {
  const { member, furthest } = props;
  const { name, role, isSelf, appliedIndex, behind, page, peerAddress, clientAddress } = member;
  const share = appliedIndex === null ? 0 : (100 * appliedIndex) / furthest;
  return (
    <li class={appliedIndex === null ? 'silent' : role}>
      <h2>
        {page === '' || isSelf ? name : <a href={page}>{name}</a>}
        {isSelf && <small> (this member)</small>}
      </h2>
      <span class="role">{role}</span>
      {appliedIndex !== null && (
        <>
          <span class="bar" aria-hidden="true">
            <span style={{ width: `${share}%` }} />
          </span>
          <span class="far">{progressText(appliedIndex, behind)}</span>
        </>
      )}
      <small class="addresses">
        {member.machine !== undefined && <span>machine {member.machine}</span>}
        {clientAddress !== '' && <span>clients {clientAddress}</span>}
        {peerAddress !== '' && <span>members {peerAddress}</span>}
      </small>
    </li>
  );
}

function progressText(appliedIndex: number, behind: number | null): string {
  const at = `entry ${appliedIndex.toLocaleString('en')}`;
  return behind === null || behind === 0 ? at : `${at}, ${count(behind)} behind`;
}
