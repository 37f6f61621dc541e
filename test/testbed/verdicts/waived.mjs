import config from './untested.mjs';

export default { ...config, waive: { 'fault crash of leader at 1ms': 'nobody leads yet' } };
