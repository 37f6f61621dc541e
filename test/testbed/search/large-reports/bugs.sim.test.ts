/**
 * Proves that each planted bug can break an invariant. So if `npm run bench -- search` misses one
 * of these bugs, the search is at fault, and not the invariants.
 */
import { testMachine } from 'seedraft';
import { expect, test } from 'vitest';
import * as campus from './campus.ts';
import * as wholesale from './wholesale.ts';

function proves<Bug extends string, Setup>(
  bug: NoInfer<Bug>,
  invariant: RegExp,
  setUp: (bug?: Bug) => Setup,
  steps: (setup: Setup) => unknown,
) {
  test(`${bug} breaks an invariant that the correct application keeps`, () => {
    steps(setUp());
    const setup = setUp(bug);
    expect(() => steps(setup)).toThrow(invariant);
  });
}

function allocatedOrder(bug?: keyof typeof wholesale.BUGS) {
  const app = testMachine(wholesale.create(bug));
  const ann = app.as({ id: 'ann', role: 'customer' }).commands;
  const manager = app.as({ id: 'max', role: 'manager' }).commands;
  const packer = app.as({ id: 'pat', role: 'packer' }).commands;
  const accountant = app.as({ id: 'abe', role: 'accountant' }).commands;
  ann.register({ address: 'Mill Lane' });
  manager.reviewCustomer({ customer: 'ann', isApproved: true });
  const product = manager.addProduct({ name: 'Tea', price: 300 });
  manager.setListed({ product, isListed: true });
  const warehouse = manager.addWarehouse({ name: 'North' });
  packer.receive({ warehouse, product, quantity: 20 });
  ann.putInCart({ product, quantity: 5 });
  const order = ann.checkout();
  manager.approveOrder({ order });
  accountant.confirmOrder({ order });
  packer.allocate({ order, warehouse });
  return { manager, packer, accountant, order };
}

function sentInvoice(bug?: keyof typeof wholesale.BUGS) {
  const { packer, accountant, order } = allocatedOrder(bug);
  packer.ship({ order });
  const invoice = accountant.draftInvoice({ order });
  accountant.sendInvoice({ invoice });
  return { accountant, invoice };
}

function school(bug?: keyof typeof campus.BUGS) {
  const app = testMachine(campus.create(bug));
  const ann = app.as({ id: 'ann', role: 'student' }).commands;
  const teacher = app.as({ id: 'tom', role: 'teacher' }).commands;
  const office = app.as({ id: 'oda', role: 'office' }).commands;
  const course = teacher.addCourse({ title: 'Logic' });
  for (const student of ['ann', 'bob']) {
    app.as({ id: student, role: 'student' }).commands.enrol({ course });
    teacher.accept({ course, student });
  }
  const group = ann.addGroup({ course, name: 'Owls' });
  teacher.approveGroup({ group });
  const assignment = teacher.addAssignment({ course, title: 'Proofs', points: 100 });
  teacher.publish({ assignment, days: 7 });
  const submission = ann.submit({ assignment, url: 'first' });
  const forum = teacher.addForum({ course, title: 'Help' });
  const started = ann.startTopic({ forum, title: 'Why', body: 'Why?' });
  function register(capacity: number, names: string[]) {
    const event = office.addEvent({ title: 'Ball', capacity, hasWaitingList: true });
    office.setOpen({ event, isOpen: true });
    const guests = names.map((name) => ({
      name,
      draft: ann.beginRegistration({ event, size: 1 }),
    }));
    for (const guest of guests) {
      ann.addGuest(guest);
      ann.finishRegistration(guest);
    }
  }
  return { ann, teacher, course, group, assignment, submission, forum, register, ...started };
}

proves('cancel-takes-stock', /stock is/, allocatedOrder, ({ manager, order }) =>
  manager.cancelOrder({ order, restock: false }),
);
proves('allocation-kept', /a shelf/, allocatedOrder, ({ manager, order }) =>
  manager.cancelOrder({ order, restock: true }),
);
proves('paid-twice', /payments add up/, sentInvoice, ({ accountant, invoice }) => {
  accountant.markPaid({ invoice });
  try {
    accountant.markPaid({ invoice });
  } catch (error) {
    if (!String(error).includes('rejected: PAID')) throw error;
  }
});
proves('edited-invoice', /a balance/, sentInvoice, ({ accountant, invoice }) =>
  accountant.editInvoice({ invoice, total: 100 }),
);
proves('stale-places', /overbooked/, school, ({ register }) => register(1, ['Ann', 'Bob']));
proves('zero-capacity', /overbooked/, school, ({ register }) => register(0, ['Ann']));
proves('moved-topic', /a forum/, school, ({ teacher, course, topic }) =>
  teacher.moveTopic({ topic, to: teacher.addForum({ course, title: 'Other' }) }),
);
proves('topic-starter', /the starter/, school, ({ teacher, forum, topic, post }) => {
  const to = teacher.startTopic({ forum, title: 'Answers', body: 'Here' }).topic;
  teacher.movePosts({ from: topic, to, posts: [post] });
});
proves(
  'reactivated-submission',
  /the grade/,
  school,
  ({ ann, teacher, assignment, submission }) => {
    const last = ann.submit({ assignment, url: 'second' });
    teacher.grade({ submission: last, score: 86 });
    teacher.activate({ submission });
    teacher.activate({ submission: last });
  },
);
proves('late-member', /the grade/, school, ({ teacher, group }) =>
  teacher.addMember({ group, student: 'bob' }),
);
