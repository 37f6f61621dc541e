// This is a whole project tracker. People sign up with a mailed code, log in, and work on the
// boards of their organisations. `create` takes a `Bug`, or nothing for the correct machine.
import { defineMachine, reject, table } from 'seedraft';
import { z } from 'zod';

type Bug =
  | 'removed-member-stays-assigned'
  | 'downgrade-ignores-invitations'
  | 'move-keeps-foreign-labels'
  | 'label-deletion-skips-trash'
  | 'restore-ignores-limit'
  | 'expiry-leaves-comments';

type Role = keyof typeof RANKS;
// Unlike a real service, this fixture does not hash passwords.
type User = { id: string; email: string; name: string; password: string };
type SignUp = { name: string; password: string; code: string; tries: number; expires: number };
type Invitation = { orgId: string; email: string; role: Role };
type Board = { id: string; orgId: string; name: string; doingLimit: number | null };
type Comment = { id: string; cardId: string; author: string; text: string };
interface Card {
  id: string;
  boardId: string;
  title: string;
  column: 'todo' | 'doing' | 'done';
  assignee: string | null;
  labels: string[];
  purgeAt: number | null;
}

const MINUTE = 60_000;
const DAY = 86_400_000;
const RANKS = { viewer: 0, member: 1, admin: 2, owner: 3 };
const SEATS = { free: 3, team: 50 };

const id = z.uuid();
const email = z.email().max(254).toLowerCase();
const name = z.string().trim().min(1).max(100);
const password = z.string().min(8).max(72);
const code = z.string().regex(/^\d{6}$/);
const role = z.enum(['viewer', 'member', 'admin']);
const signedIn = z.object({ session: z.uuid() });
const inOrg = signedIn.extend({ orgId: id });
const onBoard = signedIn.extend({ boardId: id });
const onCard = signedIn.extend({ cardId: id });

const state = () => ({
  signUps: table<string, SignUp>().index('expires', (row) => row.expires),
  users: table<string, User>().unique('email', (row) => row.email),
  sessions: table<string, { userId: string; end: number }>().index('end', (row) => row.end),
  orgs: table<string, { id: string; name: string; plan: keyof typeof SEATS }>(),
  members: table<[orgId: string, userId: string], Role>().index('user', (_, key) => key[1]),
  invitations: table<string, Invitation>().index('org', (row) => row.orgId),
  boards: table<string, Board>().index('org', (row) => row.orgId),
  labels: table<[boardId: string, labelId: string], { name: string; colour: string }>(),
  cards: table<string, Card>()
    .index('board', (row) => row.boardId)
    .index('assignee', (row) => row.assignee)
    .index('purgeAt', (row) => row.purgeAt),
  comments: table<string, Comment>().index('card', (row) => row.cardId),
});
type State = ReturnType<typeof state>;

const only = (key: string) => ({ from: key, to: key });
const isLive = (card: Card) => card.purgeAt === null;
const rolesIn = (db: State, orgId: string) => [...db.members.values({ prefix: [orgId] })];
const seatsTaken = (db: State, orgId: string) =>
  rolesIn(db, orgId).length + db.invitations.by.org.getAll(orgId).length;

function openSession(db: State, userId: string, time: number) {
  const session = crypto.randomUUID();
  db.sessions.set(session, { userId, end: time + 14 * DAY });
  return { session, userId };
}

function requireUser(db: State, input: z.infer<typeof signedIn>) {
  const session = db.sessions.get(input.session);
  if (!session) throw reject('LOG_IN');
  return db.users.get(session.userId)!;
}

function requireOrg(db: State, input: z.infer<typeof inOrg>, least: Role) {
  const user = requireUser(db, input);
  const role = db.members.get([input.orgId, user.id]);
  if (!role || RANKS[role] < RANKS[least]) throw reject('FORBIDDEN');
  return { user, org: db.orgs.get(input.orgId)! };
}

function requireBoard(db: State, input: z.infer<typeof onBoard>, least: Role) {
  const board = db.boards.get(input.boardId);
  if (!board) throw reject('NO_BOARD');
  return { board, ...requireOrg(db, { ...input, orgId: board.orgId }, least) };
}

function requireCard(db: State, input: z.infer<typeof onCard>, least: Role, inTrash = false) {
  const card = db.cards.get(input.cardId);
  if (!card || isLive(card) === inTrash) throw reject('NO_CARD');
  return { card, ...requireBoard(db, { ...input, boardId: card.boardId }, least) };
}

function isOverLimit(db: State, { id, doingLimit }: Board) {
  const doing = db.cards.by.board.getAll(id).filter((c) => isLive(c) && c.column === 'doing');
  return doingLimit !== null && doing.length > doingLimit;
}

function unassign(db: State, orgId: string, userId: string) {
  for (const card of db.cards.by.assignee.getAll(userId)) {
    if (db.boards.get(card.boardId)!.orgId === orgId) card.assignee = null;
  }
}

function purge(db: State, cardId: string) {
  for (const comment of db.comments.by.card.getAll(cardId)) db.comments.delete(comment.id);
  db.cards.delete(cardId);
}

export const create = (bug?: Bug) =>
  defineMachine({
    name: 'tracker',
    state,
    commands: {
      signUp: {
        input: z.object({ email, name, password }),
        run(db, { email, name, password }, { time, emit }) {
          if (db.users.by.email.has(email)) return reject('EMAIL_TAKEN');
          const code = String(crypto.getRandomValues(new Uint32Array(1))[0]! % 1e6).padStart(
            6,
            '0',
          );
          db.signUps.set(email, { name, password, code, tries: 0, expires: time + 15 * MINUTE });
          emit.mailCode({ to: email, code });
        },
      },
      verify: {
        input: z.object({ email, code }),
        run(db, { email, code }, { time }) {
          const pending = db.signUps.get(email);
          if (!pending || pending.expires <= time || pending.tries >= 5)
            return reject('NO_SIGN_UP');
          // A rejection would undo the count of tries.
          if (pending.code !== code) return { triesLeft: 5 - ++pending.tries };
          const id = crypto.randomUUID();
          db.users.set(id, { id, email, name: pending.name, password: pending.password });
          db.signUps.delete(email);
          return openSession(db, id, time);
        },
      },
      logIn: {
        input: z.object({ email, password }),
        run(db, { email, password }, { time }) {
          const user = db.users.by.email.get(email);
          return user?.password === password ? openSession(db, user.id, time) : reject('BAD_LOGIN');
        },
      },
      logOut: { input: signedIn, run: (db, { session }) => db.sessions.delete(session) },
      createOrg: {
        input: signedIn.extend({ name }),
        run(db, input) {
          const id = crypto.randomUUID();
          db.members.set([id, requireUser(db, input).id], 'owner');
          db.orgs.set(id, { id, name: input.name, plan: 'free' });
          return { id };
        },
      },
      changePlan: {
        input: inOrg.extend({ plan: z.enum(['free', 'team']) }),
        run(db, input) {
          const { org } = requireOrg(db, input, 'owner');
          const members = rolesIn(db, org.id).length;
          const taken = bug === 'downgrade-ignores-invitations' ? members : seatsTaken(db, org.id);
          if (taken > SEATS[input.plan]) return reject('NO_SEATS');
          org.plan = input.plan;
        },
      },
      invite: {
        input: inOrg.extend({ email, role }),
        run(db, { email, role, ...input }, { emit }) {
          const { org } = requireOrg(db, input, 'admin');
          const user = db.users.by.email.get(email);
          if (user && db.members.has([org.id, user.id])) return reject('ALREADY_MEMBER');
          const open = db.invitations.by.org.getAll(org.id);
          if (open.some((other) => other.email === email)) return reject('ALREADY_INVITED');
          if (seatsTaken(db, org.id) >= SEATS[org.plan]) return reject('NO_SEATS');
          const token = crypto.randomUUID();
          db.invitations.set(token, { orgId: org.id, email, role });
          emit.mailInvitation({ to: email, token });
        },
      },
      revokeInvitation: {
        input: inOrg.extend({ email }),
        run(db, input) {
          const { org } = requireOrg(db, input, 'admin');
          for (const [token, { email }] of db.invitations.by.org.entries(only(org.id))) {
            if (email === input.email) db.invitations.delete(token);
          }
        },
      },
      acceptInvitation: {
        input: signedIn.extend({ token: z.uuid() }),
        run(db, input) {
          const user = requireUser(db, input);
          const invitation = db.invitations.get(input.token);
          if (invitation?.email !== user.email) return reject('NO_INVITATION');
          db.members.set([invitation.orgId, user.id], invitation.role);
          db.invitations.delete(input.token);
          return { orgId: invitation.orgId };
        },
      },
      setRole: {
        input: inOrg.extend({ userId: id, role }),
        run(db, input) {
          const { org } = requireOrg(db, input, 'admin');
          const role = db.members.get([org.id, input.userId]);
          if (!role || role === 'owner') return reject('BAD_MEMBER');
          db.members.set([org.id, input.userId], input.role);
        },
      },
      removeMember: {
        input: inOrg.extend({ userId: id }),
        run(db, input) {
          const { org } = requireOrg(db, input, 'admin');
          const role = db.members.get([org.id, input.userId]);
          if (!role || role === 'owner') return reject('BAD_MEMBER');
          db.members.delete([org.id, input.userId]);
          if (bug !== 'removed-member-stays-assigned') unassign(db, org.id, input.userId);
        },
      },
      createBoard: {
        input: inOrg.extend({ name, doingLimit: z.int().min(1).max(50).nullable() }),
        run(db, { name, doingLimit, ...input }) {
          const { org } = requireOrg(db, input, 'member');
          const id = crypto.randomUUID();
          db.boards.set(id, { id, orgId: org.id, name, doingLimit });
          return { id };
        },
      },
      deleteBoard: {
        input: onBoard,
        run(db, input) {
          const { board } = requireBoard(db, input, 'admin');
          for (const card of db.cards.by.board.getAll(board.id)) purge(db, card.id);
          for (const key of db.labels.keys({ prefix: [board.id] })) db.labels.delete(key);
          db.boards.delete(board.id);
        },
      },
      createLabel: {
        input: onBoard.extend({ name, colour: z.string().regex(/^#[0-9a-f]{6}$/) }),
        run(db, { name, colour, ...input }) {
          const id = crypto.randomUUID();
          db.labels.set([requireBoard(db, input, 'member').board.id, id], { name, colour });
          return { id };
        },
      },
      deleteLabel: {
        input: onBoard.extend({ labelId: id }),
        run(db, input) {
          const { board } = requireBoard(db, input, 'admin');
          if (!db.labels.delete([board.id, input.labelId])) return reject('NO_LABEL');
          for (const card of db.cards.by.board.getAll(board.id)) {
            if (bug === 'label-deletion-skips-trash' && !isLive(card)) continue;
            card.labels = card.labels.filter((label) => label !== input.labelId);
          }
        },
      },
      createCard: {
        input: onBoard.extend({ title: name }),
        run(db, input) {
          const { board } = requireBoard(db, input, 'member');
          const card = {
            id: crypto.randomUUID(),
            boardId: board.id,
            title: input.title,
            labels: [],
          };
          db.cards.set(card.id, { ...card, column: 'todo', assignee: null, purgeAt: null });
          return { id: card.id };
        },
      },
      setColumn: {
        input: onCard.extend({ column: z.enum(['todo', 'doing', 'done']) }),
        run(db, input) {
          const { card, board } = requireCard(db, input, 'member');
          card.column = input.column;
          if (isOverLimit(db, board)) return reject('COLUMN_FULL');
        },
      },
      moveToBoard: {
        input: onCard.extend({ boardId: id }),
        run(db, input) {
          const { card, org } = requireCard(db, input, 'member');
          const { board } = requireBoard(db, input, 'member');
          if (board.orgId !== org.id || board.id === card.boardId) return reject('BAD_TARGET');
          card.boardId = board.id;
          card.column = 'todo';
          if (bug !== 'move-keeps-foreign-labels') card.labels = [];
        },
      },
      assign: {
        input: onCard.extend({ userId: id.nullable() }),
        run(db, input) {
          const { card, org } = requireCard(db, input, 'member');
          if (input.userId && !db.members.has([org.id, input.userId])) return reject('BAD_MEMBER');
          card.assignee = input.userId;
        },
      },
      setLabel: {
        input: onCard.extend({ labelId: id, isSet: z.boolean() }),
        run(db, input) {
          const { card } = requireCard(db, input, 'member');
          if (!db.labels.has([card.boardId, input.labelId])) return reject('NO_LABEL');
          card.labels = card.labels.filter((label) => label !== input.labelId);
          if (input.isSet) card.labels.push(input.labelId);
        },
      },
      comment: {
        input: onCard.extend({ text: z.string().min(1).max(2000) }),
        run(db, input) {
          const { card, user } = requireCard(db, input, 'viewer');
          const id = crypto.randomUUID();
          db.comments.set(id, { id, cardId: card.id, author: user.id, text: input.text });
          return { id };
        },
      },
      trashCard: {
        input: onCard,
        run(db, input, { time }) {
          requireCard(db, input, 'member').card.purgeAt = time + 30 * DAY;
        },
      },
      restoreCard: {
        input: onCard,
        run(db, input) {
          const { card, board } = requireCard(db, input, 'member', true);
          card.purgeAt = null;
          if (bug !== 'restore-ignores-limit' && isOverLimit(db, board)) card.column = 'todo';
        },
      },
      purgeCard: {
        input: onCard,
        run: (db, input) => purge(db, requireCard(db, input, 'admin', true).card.id),
      },
    },
    queries: {
      myOrgs: {
        input: signedIn,
        run: (db, input) =>
          [...db.members.by.user.keys(only(requireUser(db, input).id))].map(([orgId]) => orgId),
      },
      org: {
        input: inOrg,
        run: (db, input) => ({
          ...requireOrg(db, input, 'viewer').org,
          boards: db.boards.by.org.getAll(input.orgId),
          members: [...db.members.entries({ prefix: [input.orgId] })],
        }),
      },
      board: {
        input: onBoard.extend({ trash: z.boolean().default(false) }),
        run: (db, input) => ({
          ...requireBoard(db, input, 'viewer').board,
          cards: db.cards.by.board.getAll(input.boardId).filter((c) => isLive(c) !== input.trash),
          labels: [...db.labels.entries({ prefix: [input.boardId] })],
        }),
      },
      comments: {
        input: onCard,
        run: (db, input) => db.comments.by.card.getAll(requireCard(db, input, 'viewer').card.id),
      },
    },
    timers: {
      expireSignUps: {
        at: ({ signUps }) => signUps.by.expires.first()?.expires,
        run({ signUps }, { time }) {
          for (const key of signUps.by.expires.keys({ to: time, limit: 100 })) signUps.delete(key);
        },
      },
      expireSessions: {
        at: ({ sessions }) => sessions.by.end.first()?.end,
        run({ sessions }, { time }) {
          for (const key of sessions.by.end.keys({ to: time, limit: 100 })) sessions.delete(key);
        },
      },
      expireTrash: {
        at: ({ cards }) => cards.by.purgeAt.first()?.purgeAt ?? undefined,
        run(db, { time }) {
          for (const cardId of db.cards.by.purgeAt.keys({ to: time, limit: 20 })) {
            if (bug === 'expiry-leaves-comments') db.cards.delete(cardId);
            else purge(db, cardId);
          }
        },
      },
    },
    effects: {
      mailCode: {
        input: z.object({ to: email, code }),
        run: async (mail, { key }) => console.log('code', key, mail),
      },
      mailInvitation: {
        input: z.object({ to: email, token: z.uuid() }),
        run: async (mail, { key }) => console.log('invitation', key, mail),
      },
    },
    invariants: {
      'an organisation has an owner': (db) =>
        [...db.orgs.keys()].every((id) => rolesIn(db, id).includes('owner')),
      'members and invitations fit the plan': (db) =>
        [...db.orgs.values()].every(({ id, plan }) => seatsTaken(db, id) <= SEATS[plan]),
      'a card is on a board': (db) => [...db.cards.values()].every((c) => db.boards.has(c.boardId)),
      'an assignee is a member': (db) =>
        [...db.cards.values()].every(
          (c) => !c.assignee || db.members.has([db.boards.get(c.boardId)!.orgId, c.assignee]),
        ),
      'a card has only labels of its board': (db) =>
        [...db.cards.values()].every((c) => c.labels.every((id) => db.labels.has([c.boardId, id]))),
      'a board keeps its limit': (db) => [...db.boards.values()].every((b) => !isOverLimit(db, b)),
      'a comment has its card': (db) =>
        [...db.comments.values()].every(({ cardId }) => db.cards.has(cardId)),
    },
  });
