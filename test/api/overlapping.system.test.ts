/**
 * Proves that every protocol answers all pipelined requests without further input, at whichever
 * stage of one request the next arrives. The gateway takes several turns of the event loop, as a
 * commit does.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { connect } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import {
  type GatewayRequest,
  type OpenedApi,
  openApi,
  type ProtocolName,
} from '../../packages/api/src/index.ts';
import type { ClientReply } from '../../packages/replica/src/index.ts';
import { GatewayDouble, member } from './gateway-double.ts';
import { encoded } from './redis-peer.ts';

const COMMIT_TURNS = 6;

class SlowGateway extends GatewayDouble {
  constructor() {
    const item = { key: 'k', value: 'v', revision: 1, expires: null };
    const stored = { status: 'stored', revision: 1, previous: item };
    const valueFor = (request: GatewayRequest): unknown =>
      request.type === 'Batch' ? request.commands.map(() => stored) : stored;
    super((request) => ({ type: 'Ok', index: 1, value: valueFor(request) }), [member(1, 'a')]);
  }

  override async ask(request: GatewayRequest): Promise<ClientReply> {
    for (let turn = 0; turn < COMMIT_TURNS; turn += 1) await nextTurn();
    return super.ask(request);
  }
}

interface Line {
  send(request: string | Uint8Array): void;
  end(): void;
}

function overTcp(port: number, hear: (text: string) => void): Promise<Line> {
  return new Promise((resolve) => {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true }, () =>
      resolve({ send: (request) => socket.write(request), end: () => socket.destroy() }),
    );
    socket.setEncoding('latin1').on('data', hear);
  });
}

function overWebSocket(port: number, hear: (text: string) => void): Promise<Line> {
  return new Promise((resolve) => {
    const socket = new WebSocket(`ws://127.0.0.1:${port}/uring`);
    socket.on('message', (data: Buffer) => hear(data.toString()));
    socket.on('open', () =>
      resolve({ send: (request) => socket.send(request), end: () => socket.terminate() }),
    );
  });
}

const http = (method: string, path: string, body = '', type = 'application/json') =>
  `${method} ${path} HTTP/1.1\r\nhost: localhost\r\ncontent-type: ${type}\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
const FORM = 'application/x-www-form-urlencoded';
const LINES: readonly (readonly [
  name: string,
  protocol: ProtocolName,
  open: typeof overTcp,
  request: string | Uint8Array,
  answer: RegExp,
])[] = [
  ['redis', 'redis', overTcp, encoded(['SET', 'k', 'v']), /\+OK/g],
  ['raftnode', 'raftnode', overTcp, '{"type":"put","key":"k","value":"v"}\n', /"success":true/g],
  ['distraft', 'distraft', overTcp, http('POST', '/k', 'value=v', FORM), /HTTP\/1.1 200/g],
  ['raftify', 'raftify', overTcp, http('PUT', '/store/k/v'), /HTTP\/1.1 200/g],
  ['uring, HTTP', 'uring', overTcp, http('POST', '/kv/k', '{"value":"v"}'), /HTTP\/1.1 201/g],
  [
    'uring, WebSocket',
    'uring',
    overWebSocket,
    '{"As":{"protocol":"KV","cmd":{"Put":{"key":"k","store":"v"}}}}',
    /"code":201/g,
  ],
];

let api: OpenedApi;
afterEach(() => api.stop(0));

test.each(LINES)('%s', async (_, protocol, open, request, answer) => {
  const listen = { host: '127.0.0.1', port: 0 };
  api = await openApi({ protocol, listen, gateway: new SlowGateway() });
  let heard = '';
  const line = await open(Number(api.address.split(':')[1]), (text) => {
    heard += text;
  });
  for (let sent = 0, pause = 0; pause < 4 * COMMIT_TURNS; pause += 1) {
    line.send(request);
    for (let turn = 0; turn < pause; turn += 1) await nextTurn();
    line.send(request);
    sent += 2;
    await expect.poll(() => heard.match(answer)?.length ?? 0, { interval: 1 }).toBe(sent);
  }
  line.end();
});

test.each(LINES)(
  '%s, in pieces that arrive at once',
  async (_, protocol, open, request, answer) => {
    const listen = { host: '127.0.0.1', port: 0 };
    api = await openApi({ protocol, listen, gateway: new SlowGateway() });
    const port = Number(api.address.split(':')[1]);
    // A socket that was paused delivers its chunks like this, without a microtask between them.
    let cut = 0;
    const split = ({ socket }) => {
      if (socket.localPort !== port) return;
      const emit = socket.emit.bind(socket);
      socket.emit = (name, ...args) => {
        if (name !== 'data' || cut === 0) return emit(name, ...args);
        const pieces = [args[0].subarray(0, cut), args[0].subarray(cut)];
        for (const piece of pieces) if (piece.length > 0) emit(name, piece);
        return true;
      };
      // Makes Node's HTTP server read through these events.
      socket.on('data', () => {});
    };
    subscribe('net.server.socket', split);
    let heard = '';
    const line = await open(port, (text) => {
      heard += text;
    });
    for (; cut < request.length; cut += 1) {
      line.send(request);
      await expect.poll(() => heard.match(answer)?.length ?? 0, { interval: 1 }).toBe(cut + 1);
    }
    unsubscribe('net.server.socket', split);
    line.end();
  },
);
