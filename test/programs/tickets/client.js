import { once } from 'node:events';
import { connect } from 'node:net';
import { operation } from 'seedraft/programs';

let office;

export default async function client() {
  office ??= connect(80, 'office');
  await operation('draw', null, async () => {
    office.write('draw');
    return Number(await once(office, 'data'));
  });
}
