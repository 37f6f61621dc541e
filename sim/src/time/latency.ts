/**
 * Draws a latency for the network and for disks: from LatencyKnobs and one uint32.
 *
 * Only integers, comparisons and products below 2^53 are used, so the same draw gives the same
 * microsecond on every engine. Math.log and similar functions may differ in their last bits, so the
 * exponential distribution comes from a constant table.
 */
import type { Micros } from './clock.ts';

/** The number 1 in the table's 16.16 fixed-point format. */
const ONE = 65_536;

/**
 * round(-ln(1 - i/256) * 65536): the quantiles i/256 of an exponential distribution with mean 1.
 */
// biome-ignore format: a table
const EXPONENTIAL: readonly number[] = [
  0, 257, 514, 773, 1032, 1293, 1554, 1817, 2081, 2345, 2611, 2878, 3146, 3415, 3686, 3957, 4230,
  4503, 4778, 5054, 5331, 5609, 5889, 6169, 6451, 6734, 7019, 7304, 7591, 7879, 8169, 8459, 8751,
  9044, 9339, 9635, 9932, 10231, 10530, 10832, 11135, 11439, 11744, 12051, 12360, 12669, 12981,
  13294, 13608, 13924, 14241, 14560, 14880, 15202, 15526, 15851, 16178, 16507, 16837, 17169,
  17502, 17837, 18174, 18513, 18854, 19196, 19540, 19886, 20233, 20583, 20934, 21288, 21643,
  22000, 22359, 22720, 23083, 23448, 23815, 24185, 24556, 24929, 25305, 25683, 26063, 26445,
  26829, 27216, 27605, 27996, 28390, 28786, 29184, 29585, 29988, 30394, 30802, 31213, 31627,
  32043, 32461, 32883, 33307, 33734, 34164, 34596, 35032, 35470, 35911, 36356, 36803, 37254,
  37707, 38164, 38624, 39087, 39553, 40023, 40496, 40973, 41453, 41937, 42424, 42915, 43409,
  43908, 44410, 44916, 45426, 45940, 46458, 46980, 47507, 48037, 48572, 49112, 49656, 50204,
  50757, 51315, 51877, 52445, 53017, 53595, 54177, 54765, 55358, 55957, 56561, 57170, 57786,
  58407, 59034, 59667, 60307, 60952, 61604, 62263, 62928, 63600, 64280, 64966, 65659, 66360,
  67069, 67785, 68509, 69241, 69982, 70731, 71489, 72255, 73031, 73816, 74610, 75414, 76228,
  77053, 77887, 78733, 79590, 80458, 81338, 82229, 83133, 84050, 84979, 85922, 86879, 87850,
  88836, 89836, 90852, 91884, 92933, 93999, 95082, 96183, 97304, 98443, 99603, 100784, 101987,
  103212, 104460, 105733, 107030, 108354, 109706, 111085, 112495, 113935, 115408, 116915, 118457,
  120036, 121654, 123314, 125016, 126764, 128559, 130405, 132305, 134262, 136278, 138359, 140508,
  142730, 145029, 147413, 149886, 152457, 155132, 157921, 160834, 163883, 167080, 170442, 173985,
  177731, 181704, 185934, 190455, 195312, 200558, 206260, 212507, 219411, 227130, 235882, 245984,
  257933, 272557, 291410, 317983, 363409,
];

/**
 * A latency in whole microseconds, at least `minimum`, with mean `mean` for uniform `uint32`s.
 * - uniform: from [minimum, 2 mean - minimum];
 * - exponential: minimum plus an exponential tail (up to 22 times the distance of the mean);
 * - bimodal: 15 of 16 are around a third of the distance to the mean, 1 of 16 around eleven times
 *   that distance.
 */
export function sampleLatency(knobs: LatencyKnobs, uint32: number): Micros {
  const spread = knobs.mean - knobs.minimum;
  if (spread <= 0) return knobs.minimum;
  switch (knobs.distribution) {
    case 'uniform':
      return knobs.minimum + scaleDown(uint32 >>> 8, 2 * spread + 1);
    case 'exponential':
      return knobs.minimum + Math.floor((exponential(uint32) * spread) / ONE);
    case 'bimodal':
      return knobs.minimum + bimodal(uint32, spread);
  }
}

/** floor(fraction / 2^24 * span), exact for spans below 2^29 us (nine minutes). */
function scaleDown(fraction24: number, span: number): number {
  return Math.floor((fraction24 * span) / 16_777_216);
}

/**
 * The top byte selects an interval of the table, and the next two bytes the position in it. The
 * last interval has no end: an exponential distribution has no memory, so beyond ln 256 it starts
 * over, and the remaining bytes select the position.
 */
function exponential(uint32: number): number {
  let beyond = 0;
  let bits = uint32;
  for (let byte = 0; byte < 3; byte += 1) {
    const cell = bits >>> 24;
    if (cell < 255) {
      const from = EXPONENTIAL[cell]!;
      const width = EXPONENTIAL[cell + 1]! - from;
      return beyond + from + ((width * ((bits >>> 8) & 0xffff)) >>> 16);
    }
    beyond += EXPONENTIAL[255]!;
    bits = (bits << 8) >>> 0;
  }
  return beyond + EXPONENTIAL[bits >>> 24]!;
}

function bimodal(uint32: number, spread: number): number {
  const fraction = (uint32 >>> 4) & 0xff_ffff;
  const isSlow = uint32 >>> 28 === 0;
  if (isSlow) return 10 * spread + scaleDown(fraction, 2 * spread + 1);
  return scaleDown(fraction, Math.floor((2 * spread) / 3) + 1);
}

export interface LatencyKnobs {
  readonly distribution: 'uniform' | 'exponential' | 'bimodal';
  readonly minimum: number;
  readonly mean: number;
}
