export { Heap } from './collections/heap.ts';
export { PackedMap } from './collections/packed-map.ts';
export { firstFrom } from './collections/sorted.ts';
export { Recent, SizedMap } from './collections/two-generation-cache.ts';
export { MICROS, microsOf, TIME_FORM, timerDelay } from './time.ts';
