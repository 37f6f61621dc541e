export {
  type Calls,
  defineMachine,
  isMachineDefinition,
  type MachineDefinition,
} from './define.ts';
export { RejectedError, reject } from './rejection.ts';
export { fromJson, toJson } from './values/json.ts';
