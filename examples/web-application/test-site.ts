/** The site for unit tests. It checks the invariants and the rules after each call. */
import { testMachine } from 'seedraft';
import machine from './machine.ts';
import config from './seedraft.config.ts';

export function openSite() {
  const site = testMachine({ ...config, machine });
  const join = (id: string) => {
    site.commands.register({ id, salt: '', hash: '' });
    site.commands.logIn({ id, session: 'test' });
    return site.as({ id, session: 'test' });
  };
  return { site, join };
}
