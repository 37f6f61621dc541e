import { operation } from 'seedraft/programs';

setInterval(() => void operation('tick', () => {}), 100);
