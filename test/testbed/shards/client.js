import { operation } from 'seedraft/programs';

export default () => operation('charge', async () => (await fetch('http://shop/')).text());
