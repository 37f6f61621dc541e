export {
  type ClusterFacts,
  Identity,
  incarnationsOf,
  type Peer,
  type Standing,
} from './cluster-identity.ts';
export { Heap } from './collections/heap.ts';
export { PackedMap } from './collections/packed-map.ts';
export { firstFrom } from './collections/sorted.ts';
export { Recent, SizedMap } from './collections/two-generation-cache.ts';
export {
  type Frame,
  fileName,
  framesIn,
  ownPath,
  packageAround,
  parseFrame,
  SIMULATOR_PREFIX,
  whose,
  withoutFrames,
} from './frames.ts';
export {
  assertOptions,
  describeUnknownOption,
  didYouMean,
  nearest,
  type OptionNames,
} from './nearest.ts';
export { assertSoundNode, faultOfStoringNode, OLDEST_NODE } from './node-version.ts';
export { MICROS, microsOf, TIME_FORM, timerDelay } from './time.ts';
