import { loadConfig } from 'seedraft';
import { testScenario } from 'seedraft/vitest';

testScenario('load.json', { config: await loadConfig('seedraft.config.js'), seeds: '1..2' });
