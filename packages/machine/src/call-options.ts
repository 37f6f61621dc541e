/** The options that the typed calls take, in every client. */
import type { OptionNames } from '../../basics/src/index.ts';
import type { CommandOptions, LiveOptions, QueryOptions } from './types.ts';

export const LIVE_OPTIONS: OptionNames<LiveOptions> = { signal: true, token: true };

export const COMMAND_OPTIONS: OptionNames<CommandOptions> = {
  timeout: true,
  idempotencyKey: true,
  ...LIVE_OPTIONS,
};

export const QUERY_OPTIONS: OptionNames<QueryOptions> = {
  timeout: true,
  mode: true,
  ...LIVE_OPTIONS,
};
