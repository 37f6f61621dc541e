/** A client without a UDP socket, so its host should receive no multicast. */
import { operation } from 'seedraft/programs';

export default () => operation('idle', async () => null);
