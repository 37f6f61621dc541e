import { operation } from 'seedraft/programs';

export default async function fail({ iteration }) {
  await operation('save', async () => (await fetch('http://notes/broken')).status);
  await operation('load', () => Promise.reject(new Error(`no note ${iteration}`)));
}
