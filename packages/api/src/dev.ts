/** The parts of the API that only `seedraft dev` uses. Members do not load them. */
export { ask } from './machine/answers.ts';
export { jsonSchemaOf } from './machine/openapi-document.ts';
export { ReloadableApi } from './machine/reloadable-api.ts';
