/**
 * Only the registry is imported. The package's index would also load `cluster`, `https`, `zlib` and
 * OpenTelemetry.
 */
declare module 'prom-client/lib/registry.js' {
  export { Registry as default } from 'prom-client';
}
