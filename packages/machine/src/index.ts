export {
  type Calls,
  callsOf,
  defineMachine,
  isMachineDefinition,
  type MachineDefinition,
  type Transport,
} from './define.ts';
export { DefinedMachine } from './machine.ts';
export { encodeRequest, inputOf, isRequest, resultOf } from './protocol.ts';
export { RejectedError, reject } from './rejection.ts';
export { writerOf } from './snapshot.ts';
export { fromJson, toJson } from './values/json.ts';
export { UnstorableError } from './values/storable.ts';
