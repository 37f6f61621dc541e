/** Runs the schemas of a user's class on a request that has just arrived. */
import type { AskedRequest } from '../contract/request.ts';
import type { MachineCalls } from '../state/machine-calls.ts';

type Request = AskedRequest['request'];

/**
 * Returns the request with the outputs of the schemas in place of its inputs, or the reason for
 * refusing it. One invalid command refuses its whole batch.
 */
export function checkedRequest(calls: MachineCalls, request: Request): Request | string {
  if (!calls.checksInputs) return request;
  if (request.type === 'Query') {
    const checked = calls.checkInput('query', request.query);
    return checked.ok ? { ...request, query: checked.value } : checked.reason;
  }
  if (request.type === 'Command') {
    const checked = calls.checkInput('command', request.command);
    return checked.ok ? { ...request, command: checked.value } : checked.reason;
  }
  if (request.type !== 'Batch' || !Array.isArray(request.commands)) return request;

  const commands: unknown[] = [];
  for (const command of request.commands) {
    const checked = calls.checkInput('command', command);
    if (!checked.ok) return `${checked.reason} (at index ${commands.length} of its batch)`;
    commands.push(checked.value);
  }
  return { ...request, commands };
}
