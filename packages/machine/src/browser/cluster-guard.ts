/**
 * Keeps the client with its own cluster, by the rules of `seedraft/client`. `Identity` judges the
 * status in a member's introduction (introduction.ts), and this file acts on the finding.
 */
import { type ClusterFacts, Identity, type Peer } from '../../../basics/src/index.ts';
import { INTRODUCTION_HEADER, type Introduction, OPERATOR } from '../introduction.ts';
import type { Answer } from './attempts.ts';
import { USER_CHANGED } from './errors.ts';
import type { Users } from './users.ts';

/** Members that were replaced stay on the list, so it needs a limit. */
const MAX_CHECKED = 32;

const refusal = (status: number, code: string, message: string): Answer => ({
  status,
  index: -1,
  body: { error: { code, message, outcome: 'not applied' } },
});

const REMEDY = 'reload the page, or call connect again';
const ANOTHER = `another cluster answers in place of this client's. Check its urls. To use the other cluster, ${REMEDY}`;
/** After status 503, a call tries the next member. */
const STRANGER = refusal(503, 'WRONG_CLUSTER', ANOTHER);
const ONLY_STRANGERS = refusal(421, 'WRONG_CLUSTER', ANOTHER);
const BEHIND = refusal(503, 'NOT_READY', 'the member lacks entries that were committed. Try again');
const ROLLED_BACK = refusal(
  421,
  'WRONG_CLUSTER',
  `the cluster has lost entries that this client saw committed. To use the older data, ${REMEDY}`,
);
export const OTHER_USER = refusal(
  421,
  USER_CHANGED,
  'the user has changed since this call was made. Call userChanged() at each login and logout, and await earlier calls first',
);
const LIST_LOST = refusal(
  421,
  'BAD_REPLY',
  'a proxy has changed the header Accept of a command. Let it pass on that header unchanged',
);

/** What the headers of a response show. All fields are absent for a member of 0.10.0. */
export interface Verdict {
  /** The response must not be used, and this takes its place. */
  readonly refusal?: Answer;
  /** The command has not run, and can be sent again now that its member is checked. */
  readonly mustResend?: boolean;
  readonly user?: string;
  /** Takes each log index that the response reports. */
  readonly onIndex?: (index: number) => void;
}

/** One request, from the time at which it is sent. */
export interface Check {
  /** The parameter to add to the request's header Accept. */
  readonly parameter: string;
  /** `inBody` is the introduction that the body has, if any. */
  verdictOn(response: Response, inBody?: Introduction): Verdict;
}

export class ClusterGuard {
  readonly #identity = new Identity();
  readonly #users: Users;
  readonly #urls: number;
  /** The ids of the members that may run commands, by their incarnations. */
  readonly #checked = new Map<string, string>();
  /** Where another cluster has answered since the client last heard from its own. */
  readonly #urlsOfOthers = new Set<string>();
  /** How often the client has started afresh. */
  #starts = 0;
  #isRolledBack = false;

  /** `urls` is the number of the client's different URLs. */
  constructor(users: Users, urls: number) {
    this.#users = users;
    this.#urls = urls;
  }

  /** `madeBy` is the user of a call, if that is known. An operator's role may change. */
  check(url: string, token: string, isCommand = false, madeBy?: string): Check {
    const expected = madeBy?.startsWith(OPERATOR) ? undefined : madeBy;
    const listed = [...this.#checked.values()];
    const learn = this.#users.learnerFor(token);
    const [askedAt, starts] = [performance.now(), this.#starts];
    const peer: Peer = { standing: 'unknown', isTrusted: false, member: 0, leader: 0 };
    this.#identity.challenge(peer);

    const verdictOn = ({ headers }: Response, inBody?: Introduction): Verdict => {
      const text = headers.get(INTRODUCTION_HEADER);
      const introduction = text === null ? inBody : (JSON.parse(text) as Introduction);
      if (introduction === undefined) return {};
      const { id, user, status, isHeld } = introduction;
      const found = status && this.#judge(url, askedAt, peer, id, status);
      const refusal = this.#isRolledBack ? ROLLED_BACK : found;
      // The answer to a command that has run is never hidden.
      if (refusal) return isCommand && !isHeld ? {} : { refusal };
      this.#urlsOfOthers.clear();
      learn(user);
      if (user !== (expected ?? user) && (isHeld || !isCommand)) return { refusal: OTHER_USER };
      if (isHeld && listed.includes(id)) return { refusal: LIST_LOST };
      const onIndex = (index: number): void => {
        if (index > 0 && starts === this.#starts)
          this.#identity.onCommitted(performance.now(), index);
      };
      return { mustResend: isHeld === true, user, onIndex };
    };
    const as = isCommand && expected !== undefined ? `; as=${expected}` : '';
    return { parameter: `; to=${listed.join('')}${as}`, verdictOn };
  }

  /** Puts the member on the list, or returns the reason not to use it. */
  #judge(
    url: string,
    askedAt: number,
    peer: Peer,
    id: string,
    status: ClusterFacts,
  ): Answer | undefined {
    const [identity, checked] = [this.#identity, this.#checked];
    if (this.#isRolledBack) return ROLLED_BACK;
    const finding = identity.judge(performance.now(), askedAt, peer, status);
    if (finding !== 'own' && identity.mayStartAfresh(status)) {
      identity.startAfresh(status);
      checked.clear();
      this.#starts += 1;
    } else if (finding === 'stranger') {
      if (identity.isOfOtherCluster(status)) this.#urlsOfOthers.add(url);
      return this.#urlsOfOthers.size < this.#urls ? STRANGER : ONLY_STRANGERS;
    } else if (finding === 'rolled back') {
      this.#isRolledBack = true;
      checked.clear();
      return ROLLED_BACK;
    } else if (finding !== 'own') {
      this.#urlsOfOthers.clear();
      return BEHIND;
    }
    checked.delete(status.incarnation);
    if (checked.set(status.incarnation, id).size > MAX_CHECKED)
      checked.delete(checked.keys().next().value!);
    return undefined;
  }
}
