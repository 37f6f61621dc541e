/** Kafka's replication of one partition, with in-sync replicas. Brokers flush every write. */
import { logsAgree } from 'seedraft';
import { defineProtocol } from '../../../../sim/src/index.ts';
import {
  appends,
  committed,
  exchange,
  memberOf,
  steps,
  storedLog,
  waitingRequests,
} from './member.ts';

function controller({ roles, records }, { sendWhenDurable, write, wakeIn }) {
  let partition = records.get('partition') ?? { epoch: 1, leader: 'broker-1', isr: roles.broker };
  let [heard, isLed] = [new Set(), false];
  const change = (changes) => {
    partition = { ...partition, ...changes };
    write('partition', partition);
  };
  const announce = (to) => sendWhenDurable(to, { type: 'LeaderAndIsr', ...partition });
  return {
    state: () => partition,
    Start: () => wakeIn(300),
    Heartbeat({ leads, isr }, from) {
      heard.add(from);
      if (leads !== partition.epoch) return announce(from);
      isLed = true;
      if (isr.length > partition.isr.length) change({ isr });
    },
    Tick() {
      const isr = [...heard].filter((one) => partition.isr.includes(one));
      if (isr.length > 0 && (!isLed || isr.length < partition.isr.length)) {
        change({ epoch: partition.epoch + 1, leader: isLed ? partition.leader : isr[0], isr });
        announce(roles.broker);
      }
      [heard, isLed] = [new Set(), false];
      wakeIn(300);
    },
  };
}

function broker(
  { name, roles, records, draw },
  { sendWhenDurable: send, write, reply, wakeIn },
  mistake,
) {
  const { log, replaceFrom } = storedLog(records, write);
  const waiting = waitingRequests(reply);
  let epoch = records.get('epoch') ?? 0;
  let watermark = Math.min(records.get('watermark') ?? 0, log.length);
  let [leader, isr, offsets, epochStart, query] = [null, [], {}, 0, null];

  const epochAt = (length) => log[length - 1]?.epoch ?? 0;
  const endOf = (last) => log.findLastIndex((entry) => entry.epoch <= last) + 1;
  const truncate = (length) => {
    if (length < log.length) replaceFrom(length, []);
    watermark = Math.min(watermark, length);
  };
  const raiseWatermark = (offset) => {
    if (offset <= watermark) return;
    watermark = offset;
    write('watermark', offset);
  };
  /**
   * A follower fetches once its EpochQuery is answered. The leader fetches from itself, to learn
   * what is durable.
   */
  const poll = () =>
    query === null
      ? send(leader, { type: 'Fetch', epoch, offset: log.length })
      : send(leader, { type: 'EpochQuery', epoch, query, last: epochAt(log.length) });

  return {
    state: () => ({ leads: leader === name, epoch, isr, commit: watermark, log }),
    Start: () => wakeIn(50),
    Tick() {
      send(roles.controller, { type: 'Heartbeat', leads: leader === name ? epoch : null, isr });
      if (leader !== null) poll();
      wakeIn(50);
    },
    LeaderAndIsr(message) {
      // A leader that has restarted waits for a new epoch.
      const resumes = message.epoch === epoch && leader === null && message.leader !== name;
      if (message.epoch <= epoch && !resumes) return;
      ({ epoch, leader, isr } = message);
      write('epoch', epoch);
      waiting.clear();
      [offsets, epochStart, query] = [{}, log.length, null];
      if (leader !== name && mistake === 'truncates to the high watermark') truncate(watermark);
      else if (leader !== name && log.length > 0) query = draw.integer(1, 1e9);
      poll();
    },
    EpochQuery(message, from) {
      if (leader !== name || message.epoch !== epoch) return;
      const end = endOf(message.last);
      send(from, { type: 'EpochEnd', query: message.query, last: epochAt(end), end });
    },
    EpochEnd({ query: answered, last, end }) {
      if (answered !== query) return;
      const trusts = mistake === 'ignores which epoch the leader found';
      truncate(trusts ? end : Math.min(end, endOf(last)));
      query = trusts || epochAt(log.length) === last ? null : draw.integer(1, 1e9);
      poll();
    },
    Request({ id, input }) {
      if (leader !== name) return reply({ request: id, refused: 'not the leader' });
      replaceFrom(log.length, [{ epoch, value: input }]);
      waiting.add(id, log.length);
      poll();
    },
    Fetch({ epoch: asked, offset }, from) {
      if (leader !== name || asked !== epoch) return;
      offsets[from] = Math.max(offsets[from] ?? 0, offset);
      const needed =
        mistake === 'is in sync at the high watermark'
          ? watermark
          : Math.max(watermark, epochStart);
      if (!isr.includes(from) && offset >= needed) isr = [...isr, from];
      raiseWatermark(Math.min(...isr.map((one) => offsets[one] ?? 0)));
      waiting.answerUpTo(watermark);
      const entries = log.slice(offset, offset + 50);
      if (from !== name) send(from, { type: 'Records', epoch, offset, entries, watermark });
    },
    Records({ offset, entries, ...message }) {
      if (message.epoch !== epoch || leader === null || query !== null || offset !== log.length)
        return;
      if (entries.length > 0) replaceFrom(offset, entries);
      raiseWatermark(Math.min(message.watermark, log.length));
      if (entries.length > 0) poll();
    },
  };
}

const beat = (name) => `tick ${name}; deliver ${name}->controller-1 Heartbeat`;
const tell = (name) => `deliver controller-1->${name} LeaderAndIsr`;
const fetch = (name, leader) => exchange(name, leader, 'Fetch', 'Records');

export const kafka = {
  name: 'Kafka',
  create: (mistake) =>
    defineProtocol({
      name: 'Kafka',
      roles: { controller: 1, broker: 'rest' },
      sizes: [3, 4],
      messages: ['Heartbeat', 'LeaderAndIsr', 'EpochQuery', 'EpochEnd', 'Fetch', 'Records'],
      sendsToSelf: true,
      member: memberOf((ports, actions) =>
        (ports.role === 'broker' ? broker : controller)(ports, actions, mistake),
      ),
      leads: (state) => state.leads === true,
      workload: appends,
      rules: [logsAgree((state) => (state.log ? committed(state) : []))],
    }),
  mistakes: {
    // KIP-101: a follower's high watermark lags, so it drops committed entries and is then elected.
    'truncates to the high watermark': {
      voters: 3,
      schedule: steps(`
        ${beat('broker-1')}; ${beat('broker-2')}; ${tell('broker-1')}; ${tell('broker-2')}
        c0#1 append 1 at broker-1; ${fetch('broker-2', 'broker-1')}; deliver broker-2->broker-1 Fetch
        crash broker-2; restart broker-2; ${tell('broker-2')}
        tick controller-1; ${beat('broker-2')}; tick controller-1; ${tell('broker-2')}
        c1#2 append 2 at broker-2`),
    },
    // KIP-279: the leader has no entry of the follower's last epoch, and answers for an earlier
    // one.
    'ignores which epoch the leader found': {
      voters: 3,
      schedule: steps(`
        ${beat('broker-2')}; ${beat('broker-1')}; ${tell('broker-1')}; c0#1 append 1 at broker-1
        tick controller-1; ${beat('broker-1')}; ${beat('broker-2')}
        ${tell('broker-2')}; c1#2 append 2 at broker-2
        tick controller-1; ${tell('broker-1')}; ${tell('broker-2')}
        ${exchange('broker-2', 'broker-1', 'EpochQuery', 'EpochEnd')}; ${fetch('broker-2', 'broker-1')}`),
    },
    // KAFKA-7128: a new leader's high watermark lags, so a replica joins without committed entries.
    'is in sync at the high watermark': {
      voters: 4,
      schedule: steps(`
        ${beat('broker-1')}; ${beat('broker-2')}; tick controller-1; ${tell('broker-1')}; ${tell('broker-2')}
        ${beat('broker-2')}; deliver broker-1->controller-1 Heartbeat
        c0#1 append 1 at broker-1; ${fetch('broker-2', 'broker-1')}; deliver broker-2->broker-1 Fetch
        tick controller-1; ${tell('broker-2')}; ${tell('broker-3')}; deliver broker-3->broker-2 Fetch
        ${beat('broker-2')}; crash controller-1; restart controller-1
        ${beat('broker-3')}; tick controller-1; ${tell('broker-3')}; c1#2 append 2 at broker-3`),
    },
  },
};
