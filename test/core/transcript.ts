/**
 * Runs transcripts, which are scripts for a manually driven cluster. A line that begins with `> `
 * is a command, the indented lines below it are its expected output, and everything else is prose.
 * `runTranscript` runs the commands and returns the text with the actual output.
 *
 *   > members n1 n2 n3 [knob=value ...]   starts voters (election timeout 150 ms, heartbeat 50 ms)
 *   > n4 joins                            starts a member that is in no configuration
 *   > n1 wakes in term 3 with 1 1 2       starts from a disk with entries of these terms
 *   > n1 tick [ms]                        advances its clock (default: to its deadline) and ticks
 *   > wait 100                            advances every clock without ticking
 *   > deliver n1->n2 [all]                delivers the oldest message on a link, or all of them
 *   > deliver all                         delivers until no message is left
 *   > drop n1->n2 [all] | drop all        loses messages
 *   > isolate n1 | heal                   loses all messages from and to it, until healed
 *   > n1 propose a | read r | campaign | transfer n2 | compact [keep]
 *   > n1 change joint +n4 +n5:learner -n1
 *                                         also `single` or `explicit`, `promote:n` and `demote:n`;
 *                                         without changes, it leaves the joint configuration
 *   > n1 disk waits | lands | answers     writes wait, reach the disk, are reported to the core
 *   > n1 disk prompt | full               writes complete at once again, or fail with no space
 *   > n1 crash | restart
 *   > show [n1 ...]                       prints role, term, vote, log, commitIndex and applied
 *   > quietly ...                         runs any of these without output
 */
import type {
  Effects,
  Event,
  MemberChange,
  Message,
  RaftConfig,
  Reply,
  SnapshotMetadata,
} from 'seedraft/core';
import { defaultConfig } from 'seedraft/core';
import { formatEntries, formatMessage } from '../../sim/src/raft/trace.ts';
import { ManualCluster, type Member } from './manual-cluster.ts';
import { entriesFrom } from './subject.ts';
import { member as memberOf, voters } from './world.ts';

const CONFIG: RaftConfig = {
  ...defaultConfig,
  electionTimeoutMin: 150,
  electionTimeoutMax: 150,
  heartbeatInterval: 50,
  transferTimeout: 300,
};

const PROMPT = '> ';
const INDENT = '    ';

/** Runs a transcript's commands, and returns it with their actual output. */
export function runTranscript(transcript: string): string {
  const stage = new Stage();
  const actual: string[] = [];
  for (const line of transcript.split('\n')) {
    if (line.startsWith(INDENT)) continue;
    actual.push(line);
    if (!line.startsWith(PROMPT)) continue;
    const quiet = line.startsWith(`${PROMPT}quietly `);
    const outputLines = stage.perform(line.slice(PROMPT.length).replace(/^quietly /, ''));
    if (!quiet) actual.push(...outputLines.map((each) => INDENT + each));
  }
  return actual.join('\n');
}

class Stage {
  #cluster: ManualCluster | null = null;
  #lines: string[] = [];
  /** The transcript's names for its requests. */
  readonly #names: string[] = [''];

  /** Runs one command and returns its output. */
  perform(command: string): string[] {
    this.#lines = [];
    const words = command.trim().split(/\s+/);
    const [verb = '', ...rest] = words;
    if (verb === 'members') this.#assemble(rest);
    else if (verb === 'wait') for (const each of this.#all()) each.clock += Number(rest[0]);
    else if (verb === 'deliver' || verb === 'drop') this.#carry(verb, rest);
    else if (verb === 'isolate') this.cluster.isolated.add(idOf(rest[0]));
    else if (verb === 'heal') this.cluster.isolated.clear();
    else if (verb === 'show') this.#show(rest);
    else this.#act(verb, rest);
    return this.#lines;
  }

  get cluster(): ManualCluster {
    if (this.#cluster === null) throw new Error('a story begins with its members');
    return this.#cluster;
  }

  #all(): Member[] {
    return [...this.cluster.members.values()];
  }

  #assemble(words: readonly string[]): void {
    const knobs = words.filter((word) => word.includes('='));
    const config = { ...CONFIG, ...Object.fromEntries(knobs.map(knob)) } as RaftConfig;
    this.#cluster = new ManualCluster({ config, prompt: true, watch: this.#watch });
    const ids = words.filter((word) => !word.includes('=')).map(idOf);
    for (const id of ids) this.cluster.add(id, voters(...ids));
  }

  #carry(verb: 'deliver' | 'drop', [link = 'all', all]: readonly string[]): void {
    const { cluster } = this;
    const waiting = () =>
      cluster.network.filter(({ from, to }) => link === 'all' || link === `n${from}->n${to}`);
    if (waiting().length === 0) this.#lines.push('nothing is on its way');
    if (link !== 'all' && all === undefined) {
      for (const rpc of waiting().slice(0, 1)) cluster[verb](rpc);
      return;
    }
    for (let i = 0; i < 10_000; i += 1) {
      const rpc = waiting()[0];
      if (rpc === undefined) return;
      cluster[verb](rpc);
    }
    throw new Error('messages without end');
  }

  #act(name: string, words: readonly string[]): void {
    const { cluster } = this;
    const [verb = '', first = '', ...rest] = words;
    if (verb === 'joins') {
      cluster.add(idOf(name));
      return;
    }
    const member = cluster.member(idOf(name));
    switch (verb) {
      case 'wakes':
        this.#wake(member, words);
        break;
      case 'tick':
        cluster.tick(member, first === '' ? undefined : Number(first));
        break;
      case 'propose':
        cluster.propose(member, this.#request(first), first);
        break;
      case 'read':
        cluster.step(member, { type: 'Read', id: this.#request(first), mode: 'readIndex' });
        break;
      case 'campaign':
        cluster.step(member, { type: 'Campaign' });
        break;
      case 'transfer': {
        const id = this.#request(`transfer to ${first}`);
        cluster.step(member, { type: 'TransferLeadership', id, target: idOf(first) });
        break;
      }
      case 'change':
        this.#change(member, first as 'single', rest);
        break;
      case 'compact':
        cluster.compact(member, Number(first));
        break;
      case 'disk':
        this.#disk(member, first);
        break;
      case 'crash':
        cluster.crash(member);
        break;
      case 'restart':
        cluster.start(member);
        break;
      default:
        throw new Error(`nobody knows how to "${verb}"`);
    }
  }

  /** `wakes in term 3 with 1 1 2` */
  #wake(member: Member, words: readonly string[]): void {
    const term = Number(words[words.indexOf('term') + 1]);
    const terms = words.slice(words.indexOf('with') + 1).map(Number);
    this.cluster.crash(member);
    member.disk.hardState = { term, votedFor: 0 };
    member.disk.entries = entriesFrom(1, terms);
    this.cluster.start(member);
  }

  #disk(member: Member, what: string): void {
    const { cluster } = this;
    if (what === 'waits') cluster.held.add(member.id);
    else if (what === 'lands') cluster.land(member, Infinity);
    else if (what === 'answers') cluster.answer(member);
    else if (what === 'full') {
      const seq = Number.MAX_SAFE_INTEGER;
      cluster.step(member, { type: 'PersistFailed', seq, code: 'NO_SPACE' });
    } else if (what === 'prompt') {
      cluster.held.delete(member.id);
      cluster.carryOut(member);
    } else throw new Error(`no disk ${what}`);
  }

  #change(member: Member, mode: 'single' | 'joint' | 'explicit', words: readonly string[]): void {
    const id = this.#request(words.length === 0 ? 'leave' : words.join(' '));
    const changes = words.map(changeOf);
    this.cluster.step(member, { type: 'ChangeMembership', id, mode, changes });
  }

  #request(name: string): number {
    this.#names.push(name);
    return this.#names.length - 1;
  }

  #watch = (member: Member, _message: Message, effects: Effects): void => {
    const name = `n${member.id}`;
    for (const event of effects.events) this.#say(name, describeEvent(event));
    const { persist } = effects;
    if (persist !== null && this.cluster.held.has(member.id)) {
      const { truncateFrom, entries, hardState, snapshot } = persist;
      const base = snapshot === null ? '' : ` snapshot=${describeSnapshot(snapshot)}`;
      const cut = truncateFrom > 0 ? ` delete=${truncateFrom}..` : '';
      const vote = hardState.votedFor === 0 ? 'nobody' : `n${hardState.votedFor}`;
      const state = `term=${hardState.term} vote=${vote}`;
      this.#say(
        name,
        `writes #${persist.seq} ${state}${base}${cut} entries=${formatEntries(entries)}`,
      );
    }
    for (const rpc of effects.messages) {
      const { isolated } = this.cluster;
      const lost = isolated.has(rpc.from) || isolated.has(rpc.to) ? ' (lost)' : '';
      this.#lines.push(`${formatMessage(rpc)}${lost}`);
    }
    if (effects.commits.length > 0) this.#say(name, `commits ${formatEntries(effects.commits)}`);
    for (const reply of effects.replies) this.#say(name, this.#tellReply(reply));
  };

  #say(name: string, sentence: string): void {
    if (sentence !== '') this.#lines.push(`${name} ${sentence}`);
  }

  #tellReply({ id, result }: Reply): string {
    const asked = `answers "${this.#names[id]}": ${result.outcome}`;
    if (result.outcome === 'rejected') {
      return `${asked} ${result.code}${result.leader === 0 ? '' : `, leader is n${result.leader}`}`;
    }
    if (result.outcome === 'ready') return `${asked} index=${result.index}`;
    return 'term' in result ? `${asked} ${result.index}@${result.term}` : asked;
  }

  #show(names: readonly string[]): void {
    const shown = names.length === 0 ? this.#all() : names.map((n) => this.cluster.member(idOf(n)));
    for (const member of shown) this.#lines.push(describeMember(member));
  }
}

function idOf(name = ''): number {
  const id = Number(name.replace(/^n/, ''));
  if (!(id > 0)) throw new Error(`"${name}" is nobody's name`);
  return id;
}

function knob(word: string): [string, number | boolean] {
  const [name = '', value = ''] = word.split('=');
  return [name, value === 'true' ? true : value === 'false' ? false : Number(value)];
}

/** `+n4`, `+n5:learner`, `-n1`, `promote:n5`, `demote:n2` */
function changeOf(word: string): MemberChange {
  const [what = '', detail = ''] = word.split(':');
  if (what === 'promote' || what === 'demote') return { type: what, id: idOf(detail) };
  if (what.startsWith('-')) return { type: 'remove', id: idOf(what.slice(1)) };
  const role = detail === 'learner' ? 'learner' : 'voter';
  return { type: 'add', member: memberOf(idOf(what.slice(1)), role) };
}

function describeEvent(event: Event): string {
  switch (event.type) {
    case 'BecameRole':
      return `becomes ${event.role} in term ${event.term}: ${event.reason}`;
    case 'Truncated':
      return `deletes entries from ${event.fromIndex} on`;
    case 'SnapshotInstalled':
      return `installs the snapshot of ${describeSnapshot(event.snapshot)}`;
    case 'SnapshotNeeded':
      return `needs a snapshot: ${event.reason}`;
    case 'ConfigurationInForce': {
      const { members, outgoing } = event.configuration;
      const incoming = members.filter(({ role }) => role !== 'leaving');
      const names = incoming.map(({ id, role }) => `n${id}${role === 'voter' ? '' : `:${role}`}`);
      const old = outgoing === null ? '' : ` and ${outgoing.map((id) => `n${id}`).join(' ')}`;
      return `has at ${event.index} the configuration ${names.join(' ')}${old}`;
    }
    default:
      return '';
  }
}

function describeSnapshot({ lastIncludedIndex, lastIncludedTerm }: SnapshotMetadata): string {
  return `${lastIncludedIndex}@${lastIncludedTerm}`;
}

function describeMember({ id, raft, disk, applied }: Member): string {
  if (raft === null) {
    const { term, votedFor } = disk.hardState;
    return `n${id} is down: term=${term} vote=n${votedFor} log=${formatEntries(disk.entries)}`;
  }
  const { log } = raft;
  const entries: string[] = [];
  for (let at = log.firstIndex; at <= log.lastIndex; at += 1) {
    entries.push(`${at}@${log.termAt(at)}`);
  }
  const vote = raft.votedFor === 0 ? 'nobody' : `n${raft.votedFor}`;
  const shown = entries.length === 0 ? `none after ${log.lastIndex}` : entries.join(' ');
  const machine = applied.length === 0 ? '' : ` applied=${applied.join(',')}`;
  return `n${id} ${raft.role} term=${raft.currentTerm} vote=${vote} log=${shown} commit=${raft.commitIndex}${machine}`;
}
