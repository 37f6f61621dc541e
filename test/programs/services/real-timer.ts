/** Reaches Node's real timers in a way that no program should use. */
const make = (() => {}).constructor;
const { setTimeout: realTimeout } = make('return globalThis')() as typeof globalThis;

setTimeout(() => realTimeout(() => {}, 5), 1000);
