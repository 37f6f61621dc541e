/** The part of the main entry point that programs on simulated machines get too. */
export * from '../programs/on-machines.ts';
