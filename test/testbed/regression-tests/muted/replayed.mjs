import { counterWith } from './counter.mjs';

export default counterWith(() => ({}));
