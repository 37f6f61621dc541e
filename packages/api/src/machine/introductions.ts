/** Introduces the member to a browser client. The machine package's introduction.ts has the protocol. */
import { createHash, randomUUID } from 'node:crypto';
import {
  type Caller,
  INTRODUCTION_HEADER,
  type Introduction,
  MEMBER_ID_LENGTH,
  OPERATOR,
} from '../../../machine/src/index.ts';
import type { MemberStatus } from '../../../wire/src/index.ts';
import type { Gateway } from '../gateway.ts';
import { type HttpAnswer, type HttpRequest, json } from '../http.ts';

const CHECKED_MEMBERS = /;\s*to=([\w-]*)/;
const EXPECTED_USER = /;\s*as=([\w-]*)/;
const USER_LENGTH = 8;
const ONE_ID = new RegExp(`.{${MEMBER_ID_LENGTH}}`, 'g');
const EXPOSED = 'access-control-expose-headers';
/** A status is costly, so the id follows a change of members only after this many ms. */
const MAX_AGE_OF_ID = 1000;

/** Visitors get introductions too, so ids are only shown as hashes. An unknown one stays empty. */
const hashOf = (id: string, length = 16): string =>
  id && createHash('sha256').update(id).digest('base64url').slice(0, length);

export class Introductions {
  readonly #gateway: Gateway;
  #run: string | undefined;
  #id = '';
  #idExpiresAt = -Infinity;

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
  }

  /** Returns what `run` answers, unless the request is a command that is meant for others. */
  async answer(
    request: HttpRequest,
    caller: Caller | null,
    run: () => Promise<HttpAnswer>,
  ): Promise<HttpAnswer> {
    const { accept = '' } = request.headers;
    const list = CHECKED_MEMBERS.exec(accept)?.[1];
    if (list === undefined || request.access === 'none') return run();
    const checked: readonly string[] = list.match(ONE_ID) ?? [];
    const user =
      caller === null ? request.token && OPERATOR + request.access : hashOf(caller.id, USER_LENGTH);
    const isMeant = (): boolean =>
      checked.includes(this.#currentId()) && (EXPECTED_USER.exec(accept)?.[1] ?? user) === user;
    const isHeld = request.segments[0] === 'commands' && !isMeant();
    const own = isHeld ? undefined : await run();

    const id = this.#currentId();
    const introduction: Introduction = {
      id,
      user,
      ...(!checked.includes(id) && { status: factsOf(this.#status()) }),
      ...(isHeld && { isHeld }),
    };
    // A browser would log an error's status in its console.
    const answer = own ?? json(200, { member: introduction });
    const exposed = answer.headers?.[EXPOSED];
    const headers = {
      ...answer.headers,
      [INTRODUCTION_HEADER]: JSON.stringify(introduction),
      [EXPOSED]: exposed ? `${exposed}, ${INTRODUCTION_HEADER}` : INTRODUCTION_HEADER,
    };
    return { ...answer, headers };
  }

  #status(): MemberStatus {
    return this.#gateway.status({ digest: false });
  }

  #currentId(): string {
    if (performance.now() < this.#idExpiresAt) return this.#id;
    const { history, configuration, lastIndex } = this.#status();
    const incarnations = configuration.members.map(({ incarnation }) => incarnation);
    this.#run ??= randomUUID();
    this.#id = hashOf(
      [this.#run, history?.id, lastIndex > 0, incarnations].join(),
      MEMBER_ID_LENGTH,
    );
    // A cluster that is being founded changes from one request to the next.
    if (history?.id) this.#idExpiresAt = performance.now() + MAX_AGE_OF_ID;
    return this.#id;
  }
}

function factsOf(status: MemberStatus): NonNullable<Introduction['status']> {
  const { role, term, leader, commitIndex, lastIndex, uptime, history, isDev } = status;
  const members = status.configuration.members.map((member) => ({
    role: member.role,
    incarnation: hashOf(member.incarnation),
  }));
  return {
    incarnation: hashOf(status.incarnation),
    configuration: { members },
    ...(history && { history: { id: hashOf(history.id) } }),
    ...(isDev && { isDev }),
    role,
    term,
    leader,
    commitIndex,
    leaderCommitIndex: status.leaderCommitIndex ?? commitIndex,
    lastIndex,
    uptime,
  };
}
