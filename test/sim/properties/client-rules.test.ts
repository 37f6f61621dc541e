/**
 * Proves that the rules for watches and client delays (S23, S25) accept a correct client and report
 * a faulty one.
 */

import { describe, expect, it } from 'vitest';
import { Call } from '../../../packages/client/src/engine/index.ts';
import { ClientProgressRules } from '../../../sim/src/clients/rules/progress.ts';
import { Watches } from '../../../sim/src/clients/rules/watches.ts';

describe('a watch', () => {
  /** Hears these indexes after its first event at index 2, while key k is put at 2 to 5. */
  function watching(...indexes: number[]): void {
    const watches = new Watches();
    // Draws the watch of all keys.
    const { ask } = watches.begin(0, { chance: () => false, below: () => 0 });
    const put = { kind: 'put', namespace: 'default', key: 'k', item: null };
    ask.onEvent(2, null);
    for (const index of indexes) ask.onEvent(index, put);
    watches.check([[], [], [put], [put], [put], [put]]);
  }

  it('may end anywhere', () => {
    expect(() => watching(3, 4)).not.toThrow();
  });

  it('must not miss a change', () => {
    expect(() => watching(3, 5)).toThrow('at index 4 receives [], but must receive [{"kind":"put"');
  });

  it('must not receive a change twice', () => {
    expect(() => watching(3, 3, 4)).toThrow('begins after index 2, and at index 3 receives');
  });

  it('must not receive an old change', () => {
    expect(() => watching(2)).toThrow('out of order: index 2 after index 2');
    expect(() => watching(4, 3)).toThrow('out of order: index 3 after index 4');
  });
});

describe('a client', () => {
  const duties = {
    members: [1],
    silence: 500,
    idle: 1000,
    backoff: { initial: 10, max: 100 },
  };
  const put = (key: string) => new Call({ type: 'command', command: key, apart: key }, 0, () => {});

  function connected(...members: number[]): ClientProgressRules {
    const rules = new ClientProgressRules(0, duties);
    for (const id of members) {
      rules.onDial(0, id, id);
      rules.onFrame(0, id, { type: 'welcome', credits: 8 } as never);
    }
    return rules;
  }

  it('waits no longer than its longest delay', () => {
    const rules = connected(1);
    rules.onTurnEnd(0, [put('a')]);
    rules.onTurnStart(100);
    expect(() => rules.onTurnStart(101)).toThrow('has sent no request to any member for 101 ms');
  });

  it('probes a silent member', () => {
    const rules = connected(1);
    rules.onSend(0, 1, { type: 'request', requestId: 1, request: { type: 'Snapshot' } });
    rules.onTurnStart(500);
    expect(() => rules.onTurnStart(501)).toThrow(
      'does not check whether that member is still alive',
    );
  });

  it('is not blamed for the time in which it was frozen', () => {
    const rules = connected(1);
    rules.onTurnEnd(0, [put('a')]);
    rules.onThaw(5000);
    rules.onTurnStart(5000);

    rules.onSend(5000, 1, { type: 'request', requestId: 1, request: { type: 'Snapshot' } });
    rules.onThaw(9000);
    rules.onSettled(9000, { id: 1 }, 6000, { ok: false, code: 'TIMEOUT' });
    rules.onTurnStart(9500);
    expect(() => rules.onTurnStart(9501)).toThrow(
      'does not check whether that member is still alive',
    );
  });

  it('tries all members that it knows', () => {
    const rules = connected();
    rules.onMembers(['n1:1', 'n2:1']);
    const dialsForEver = () => {
      for (let id = 1; id < 20; id += 1) {
        rules.onDial(id, id, 1);
        rules.onLost(id);
      }
    };
    expect(dialsForEver).toThrow('never tries n2');
  });

  it('keeps one unused connection at most', () => {
    connected(1).onTurnEnd(2000, []);
    expect(() => connected(1, 2).onTurnEnd(2000, [])).toThrow('keeps 2 connections');
  });
});
