/** The kinds of servers, by the `kind` of their definitions. */
import type { ServerDefinition } from '../../define.ts';
import type { ServerKind } from './kind.ts';
import { POSTGRES } from './postgres.ts';
import { REDIS } from './redis.ts';

export const KINDS: Readonly<Record<ServerDefinition['kind'], ServerKind>> = {
  postgres: POSTGRES,
  redis: REDIS,
};

export function isServer(
  definition: { readonly kind: string } | undefined,
): definition is ServerDefinition {
  return Object.hasOwn(KINDS, definition?.kind ?? '');
}
