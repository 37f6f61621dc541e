import { operation } from 'seedraft/programs';

export default () => operation('get', () => fetch('http://app/crash'));
