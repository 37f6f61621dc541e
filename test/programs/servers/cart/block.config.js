import { configWith } from './configs.js';

export default configWith({ BLOCK: '1' });
