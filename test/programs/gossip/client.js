/** Has no UDP socket, so no multicast is meant for its host. */
import { operation } from 'seedraft/programs';

export default () => operation('idle', async () => null);
