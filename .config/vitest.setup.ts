/**
 * The same inputs of properties on every machine. Others are tried with SEEDRAFT_PROPERTIES=2 and
 * so on.
 */
import fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env.SEEDRAFT_PROPERTIES ?? 1) });
