/**
 * Loads the config of each folder (arguments) as commands do, and asks its machine. Prints a line
 * for each: the class of the error, and what it says.
 */
import { findConfig } from '../../packages/testbed/dist/config/load.js';

for (const folder of process.argv.slice(2)) {
  process.chdir(folder);
  try {
    const { config } = await findConfig(undefined);
    config.machine().apply();
  } catch (error) {
    console.log(JSON.stringify([error.constructor.name, error.message]));
  }
}
