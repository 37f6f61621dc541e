/**
 * Viewstamped Replication (Liskov and Cowling, 2012) for a key-value store. The log is only in
 * memory; the disk tells a restart from the first start.
 */
import { kv } from 'seedraft/check';
import { defineProtocol } from '../../../sim/src/index.ts';
import { applied, kvWorkload } from './stores.ts';

class Replica {
  view = 0;
  lastNormal = 0;
  status = 'starting';
  log = [];
  commit = 0;
  values = {};
  results = new Map();
  waiting = new Map();
  acks = new Map();
  starts = new Set();
  votes = new Map();

  constructor(ports, mistake) {
    this.ports = ports;
    this.is = (name) => name === mistake;
    this.f = ports.members.length >> 1;
    this.nonce = ports.draw.integer(1, 1e9);
  }

  get primary() {
    return this.primaryOf(this.view);
  }
  get leads() {
    return this.status === 'normal' && this.primary === this.ports.name;
  }
  get isRecovering() {
    return this.status === 'recovering' || this.status === 'starting';
  }
  primaryOf(view) {
    return this.ports.members[view % this.ports.members.length];
  }
  state() {
    return {
      view: this.view,
      log: this.log,
      commit: this.commit,
      leads: this.leads,
      isRecovering: this.isRecovering,
    };
  }

  step(input) {
    this.now = input.at;
    this.effects = { send: [], replies: [] };
    if (input.type !== 'Receive') this[input.type](input);
    else if (this.hears(input.message.type)) this[input.message.type](input.message, input.from);
    return this.effects;
  }
  hears(type) {
    if (type === 'RecoveryResponse') return this.status === 'recovering';
    return !this.isRecovering || (this.is('votes while recovering') && type === 'StartViewChange');
  }
  send(to, type, fields) {
    this.effects.send.push({ to, message: { type, view: this.view, ...fields } });
  }
  broadcast(type, fields) {
    for (const to of this.ports.members) if (to !== this.ports.name) this.send(to, type, fields);
  }
  whole() {
    return { log: [...this.log], commit: this.commit, lastNormal: this.lastNormal };
  }

  Start() {
    if (this.ports.records.has('started') && !this.is('skips recovery')) this.status = 'recovering';
    else this.effects.persist = { records: { started: true } };
    this.Tick();
  }
  Persisted() {
    this.enter({ view: 0, log: [], commit: 0 });
  }
  Tick() {
    this.effects.deadline = this.now + 50;
    if (this.status === 'recovering') this.broadcast('Recovery', { nonce: this.nonce });
    else if (this.leads) this.prepare([]);
    else if (!this.isRecovering && this.now > this.heardAt + 300) this.change(this.view + 1);
  }

  Request({ request: { id, operation, f, input } }) {
    const { replies } = this.effects;
    if (!this.leads) replies.push({ request: id, refused: 'backup', ask: this.primary });
    else if (f === 'get' && this.is('reads locally'))
      replies.push({ request: id, output: this.values[input.key] });
    else {
      this.waiting.set(operation, id);
      this.log.push({ operation, f, input });
      this.prepare(this.log.slice(-1));
    }
  }
  prepare(entries) {
    this.broadcast('Prepare', {
      after: this.log.length - entries.length,
      entries,
      commit: this.commit,
    });
  }
  Prepare({ view, after, entries, commit }, from) {
    const isLate = this.is('prepares during a view change') && view === this.lastNormal;
    if (view < this.view && !isLate) return;
    if (view > this.lastNormal && this.is('keeps its tail in a state transfer'))
      this.enter({ view, log: this.log, commit: 0 });
    if (view > this.lastNormal || after > this.log.length)
      return this.send(from, 'GetState', {
        view,
        has: view > this.lastNormal ? null : this.log.length,
      });
    this.heardAt = this.now;
    this.log.push(...entries.slice(this.log.length - after));
    this.execute(commit);
    this.send(from, 'PrepareOk', { view, length: this.log.length });
  }
  PrepareOk({ view, length }, from) {
    if (!this.leads || view !== this.view) return;
    this.acks.set(from, length);
    this.execute([...this.acks.values()].sort((one, other) => other - one)[this.f - 1] ?? 0);
  }
  GetState({ view, has }, from) {
    if (!this.leads || view !== this.view) return;
    if (has === null) this.send(from, 'StartView', this.whole());
    else
      this.send(from, 'Prepare', { after: has, entries: this.log.slice(has), commit: this.commit });
  }
  execute(commit) {
    for (; this.commit < Math.min(commit, this.log.length); this.commit += 1) {
      const { operation, f, input } = this.log[this.commit];
      if (!this.results.has(operation) || this.is('executes a retry again'))
        this.results.set(operation, applied(this.values, f, input));
      const request = this.waiting.get(operation);
      if (this.waiting.delete(operation))
        this.effects.replies.push({ request, output: this.results.get(operation) });
    }
  }

  change(view) {
    Object.assign(this, {
      view,
      status: 'changing',
      heardAt: this.now,
      starts: new Set(),
      votes: new Map(),
    });
    this.ports.reached('view change begun');
    this.broadcast('StartViewChange');
  }
  joins(view) {
    if (view > this.view) this.change(view);
    return view === this.view && this.status === 'changing';
  }
  StartViewChange({ view }, from) {
    if (!this.joins(view) || this.starts.has(from) || this.starts.add(from).size !== this.f) return;
    if (this.primary === this.ports.name)
      this.DoViewChange({ view, ...this.whole() }, this.primary);
    else this.send(this.primary, 'DoViewChange', this.whole());
  }
  DoViewChange(vote, from) {
    if (!this.joins(vote.view)) return;
    if (
      this.votes.set(this.is('counts a vote twice') ? this.votes.size : from, vote).size <= this.f
    )
      return;
    const rank = ({ lastNormal, log }) =>
      (this.is('takes the longest log') ? 0 : lastNormal * 1e6) + log.length;
    const [best] = [...this.votes.values()].sort((one, other) => rank(other) - rank(one));
    this.enter(this.is('keeps its own log') ? this : best);
    this.ports.reached('view started');
    this.broadcast('StartView', this.whole());
  }
  StartView(message) {
    if (
      message.view >= this.view &&
      (message.view > this.lastNormal || this.is('accepts a repeated StartView'))
    )
      this.enter(message);
  }
  enter({ view, log, commit }) {
    Object.assign(this, {
      view,
      lastNormal: view,
      status: 'normal',
      log: [...log],
      heardAt: this.now,
      acks: new Map(),
    });
    this.execute(commit);
  }

  Recovery({ nonce }, from) {
    if (this.status === 'normal')
      this.send(from, 'RecoveryResponse', { nonce, ...(this.leads && this.whole()) });
  }
  RecoveryResponse(response, from) {
    if (response.nonce !== this.nonce && !this.is('ignores the nonce')) return;
    if (
      this.votes.set(from, response).size <= this.f &&
      !this.is('recovers from the primary alone')
    )
      return;
    const view = Math.max(...[...this.votes.values()].map((one) => one.view));
    const latest = this.votes.get(this.primaryOf(view));
    if (latest?.view !== view) return;
    this.enter(latest);
    this.ports.reached('recovered');
  }
}

export const viewstamped = (mistake) =>
  defineProtocol({
    name: 'viewstamped replication',
    sizes: [3, 5],
    mayBeDown: 'minority',
    recovering: ({ isRecovering }) => isRecovering,
    leads: ({ leads }) => leads,
    messages: [
      'Prepare',
      'PrepareOk',
      'GetState',
      'StartViewChange',
      'DoViewChange',
      'StartView',
      'Recovery',
      'RecoveryResponse',
    ],
    moments: ['view change begun', 'view started', 'recovered'],
    member: (ports) => new Replica(ports, mistake),
    workload: kvWorkload({ retry: true }),
    model: kv(),
    recovers: 10_000,
  });
