/**
 * Formats limits for messages. Some messages are stored in the log, so the text must not depend on
 * the host's locale data.
 */

export const formatCount = (count: number): string =>
  String(count).replace(/\B(?=(\d{3})+$)/g, ',');

export const formatBytes = (bytes: number): string =>
  bytes < 2 ** 20 ? `${bytes / 2 ** 10} KiB` : `${bytes / 2 ** 20} MiB`;
