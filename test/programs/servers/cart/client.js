import { operation } from 'seedraft/programs';

export default ({ iteration }) =>
  iteration === 1 && operation('add', async () => (await fetch('http://shop')).json());
