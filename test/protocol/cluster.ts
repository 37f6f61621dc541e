/** Real members of a small protocol in the test's process, which note every input. */
import path from 'node:path';
import { connectProtocol, serveProtocol } from 'seedraft';
import { onTestFinished } from 'vitest';
import { freePorts } from '../node/free-ports.ts';
import { temporaryFolder } from '../tools/members.ts';

/** `answer(request, ports)` returns the effects of a request. A tag is the id of a request. */
export async function clusterOf(
  size,
  answer = ({ id, input }, _ports) => ({ replies: [{ request: id, output: input }] }),
  more = {},
) {
  const [folder, port] = [temporaryFolder(), await freePorts(size)];
  const members = Object.fromEntries(
    Array.from({ length: size }, (_, n) => [`n${n + 1}`, `127.0.0.1:${port + n}`]),
  );
  const [inputs, lines] = [[], []];
  const protocol = {
    name: 'echo',
    members: size,
    messages: ['Note'],
    member: (ports) => ({
      state: () => ports.records,
      step(input) {
        inputs.push({ name: ports.name, ...input });
        if (input.type === 'Persisted') return { replies: [{ request: input.tag }] };
        return input.type === 'Request'
          ? answer(input.request, { ...ports, at: input.at })
          : undefined;
      },
    }),
    ...more,
  };
  return {
    folder,
    port,
    members,
    protocol,
    log: () => lines.join('\n'),
    seen: (type) => inputs.filter((input) => input.type === type),
    async serve(name, options = {}) {
      const log = (level, line) => lines.push(`${name} ${level} ${line}`);
      const data = path.join(folder, name);
      const node = await serveProtocol(protocol, {
        name,
        members,
        data,
        bootstrap: true,
        log,
        ...options,
      });
      onTestFinished(() => node.stop());
      return node;
    },
    async connect(options = {}) {
      const client = await connectProtocol({ members, timeout: 60_000, ...options });
      onTestFinished(() => client.close());
      return client;
    },
  };
}
