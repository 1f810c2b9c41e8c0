/** The registry alone: the package's index also loads `cluster`, `https`, `zlib` and OpenTelemetry, for nothing. */
declare module 'prom-client/lib/registry.js' {
  export { Registry as default } from 'prom-client';
}
