/** The exports of the main entry point that are also available to simulated programs. */
export * from '../programs/on-machines.ts';
