/** Bundlers get this file for `#yaml`, because they cannot follow the `require` of lazy.ts. */
import * as yaml from 'yaml';

export const loadYaml = (): typeof yaml => yaml;
