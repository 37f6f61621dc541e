import config from './seedraft.config.ts';

export default { ...config, client: './limited-client.js' };
