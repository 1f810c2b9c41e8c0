import Module from 'node:module';
import { fileURLToPath } from 'node:url';

type Resolve = (specifier: string, context: object) => object;

/** What the types of Node 20 do not have. */
interface ModuleInternals {
  registerHooks?(hooks: { resolve(specifier: string, context: object, next: Resolve): object }): void;
  _resolveFilename(request: string, ...rest: unknown[]): string;
}

/** From now on, whoever imports or requires `name` in this thread gets the module at `url`. */
export function aliasModule(name: string, url: string): void {
  // Hooks of `register` do not see `require`, and those of `registerHooks` not `require.resolve` in every version.
  const internals = Module as unknown as ModuleInternals;
  const resolveFilename = internals._resolveFilename;
  internals._resolveFilename = function (request, ...rest) {
    return request === name ? fileURLToPath(url) : resolveFilename.call(this, request, ...rest);
  };
  if (internals.registerHooks !== undefined) {
    internals.registerHooks({
      resolve: (specifier, context, next) =>
        specifier === name ? { url, format: 'module', shortCircuit: true } : next(specifier, context),
    });
    return;
  }
  // Before Node 22.15 hooks are a module that runs in a thread of its own.
  const hooks = `export const resolve = (specifier, context, next) =>
    next(specifier === ${JSON.stringify(name)} ? ${JSON.stringify(url)} : specifier, context);`;
  Module.register(`data:text/javascript,${encodeURIComponent(hooks)}`);
}
