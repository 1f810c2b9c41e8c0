// Runs TypeScript without a build: node --import ./tools/build/from-source.mjs FILE.ts
import Module from 'node:module';

process.setSourceMapsEnabled(true);
// Node 26 deprecates `register`, and Node 20 has no `registerHooks`.
if (Number.parseInt(process.versions.node, 10) < 26) Module.register('./source-hooks.mjs', import.meta.url);
else {
  const { resolve, load } = await import('./source-hooks.mjs');
  Module.registerHooks({ resolve, load });
}
