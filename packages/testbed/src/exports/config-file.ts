/** Finds a config, without loading it or the simulator. */

export { CONFIG_FILE, locateConfig, subjectOf } from '../config/locate.ts';
