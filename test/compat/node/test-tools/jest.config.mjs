export default {
  globalSetup: './jest-setup.mjs',
  globalTeardown: './jest-teardown.mjs',
  testTimeout: 20_000,
  transform: {},
};
