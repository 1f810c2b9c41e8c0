export default { test: { globalSetup: './global-setup.mjs', testTimeout: 20_000 } };
