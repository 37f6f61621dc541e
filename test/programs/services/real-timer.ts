/** Starts a real timer, as a function of Node might that the simulator takes for pure. */
declare const GIVEN: typeof setTimeout;

setTimeout(() => {
  GIVEN(() => {}, 5);
}, 1000);
