const UNITS = ['', 'k', 'M', 'G', 'T'];

/** Formats 1234567 as `1.2M`. */
export function count(value: number): string {
  const step = value < 1000 ? 0 : Math.min(Math.floor(Math.log10(value) / 3), UNITS.length - 1);
  const scaled = value / 1000 ** step;
  const isShort = scaled >= 9.95 || Number.isInteger(scaled);
  return `${isShort ? Math.round(scaled) : scaled.toFixed(1)}${UNITS[step]}`;
}

export const bytes = (value: number): string => `${count(value).replace(/(?=[A-Z]?$)/i, ' ')}B`;

export function duration(ms: number): string {
  const minutes = Math.floor(ms / 60_000);
  if (minutes === 0) return `${Math.round(ms / 1000)} s`;
  if (minutes < 60) return `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  return hours < 48 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} days`;
}
