import { table } from 'seedraft';
import { counterWith } from './counter.mjs';

export default counterWith(() => ({ rows: table() }));
