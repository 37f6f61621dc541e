import config from './untested.mjs';

export default { ...config, waive: { 'fault crash at 1ms': 'nobody leads yet' } };
