/** A recovery adds this suffix to the name of a cluster, or replaces that of an earlier one. */
const SUFFIX = /-(restored|forced)-[0-9a-f]{8}$/;

/** Returns the name that a cluster had before any `restore` or `force-configuration`. */
export const originalName = (clusterId: string): string => clusterId.replace(SUFFIX, '');
