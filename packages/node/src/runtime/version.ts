/** Version of the software, the same in all packages. */
export const VERSION = '0.9.0';
