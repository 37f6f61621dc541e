/** The entry of the build with all bugs. Rules and systems must come from the same build. */
export { parseScenario } from 'seedraft';
export * from './kinds.ts';
