/** Writes a hash as text. */

export const show = ({ hi, lo }: { hi: number; lo: number }) =>
  hi.toString(16).padStart(8, '0') + lo.toString(16).padStart(8, '0');
