/** Version of the software, the same in all packages. */
export const VERSION = '0.10.0';
