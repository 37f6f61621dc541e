/** Creates the files of a new project. */

export { detectLayout, type Layout } from '../init/layout.ts';
export { type Template, templates } from '../init/templates.ts';
export { webIgnoreFile, webManifest, webTemplates } from '../init/web.ts';
