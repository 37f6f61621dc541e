// The benchmark replaces this file with the config of each project.
export { default } from './tables.js';
