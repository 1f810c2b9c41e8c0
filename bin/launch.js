const { existsSync } = require('node:fs');
const { basename, join } = require('node:path');

const NOT_BUILT =
  'Streamkeeper is not built. In a checkout, run `npm ci`. Installed from a git address with --ignore-scripts, install it\n' +
  'without that, or install the file that `npm pack` makes: it needs no scripts.';

/**
 * Runs the bundle of a command. A missing build is reported without a stack trace. Each subcommand
 * has its own file in the code cache.
 */
module.exports = (bundle, subcommand = '') => {
  // Each of the three native addons has its own allocator, which would take a huge page of 2 MiB when it loads.
  process.env.MIMALLOC_ALLOW_THP ??= '0';
  try {
    const { useCodeCache, saveCodeCache } = require('../dist/bundle/code-cache.js');
    const suffix = /^[a-z][a-z-]{0,20}$/.test(subcommand) ? `-${subcommand}` : '';
    useCodeCache(module, basename(bundle, '.js') + suffix);
    // A command that failed has compiled little of what it needs.
    process.once('exit', (code) => code === 0 && saveCodeCache());
    require(bundle);
  } catch (error) {
    if (existsSync(join(__dirname, '../dist/bundle'))) throw error;
    console.error(NOT_BUILT);
    process.exitCode = 1;
  }
};

/**
 * Requests twelve threads for each of four disks (src/env/node/thread-shares.ts). A preloaded module may already
 * have started the pool with four threads. The broker must then not count on more, so it gets the smaller size.
 */
module.exports.sizeBrokerThreadPool = () => {
  const flags = [...process.execArgv, process.env.NODE_OPTIONS].join(' ');
  const mayHaveStarted =
    /--(import|loader|experimental[-_]loader)\b/.test(flags) ||
    // The calls of a module that --require has loaded cannot have completed yet.
    process.getActiveResourcesInfo().some((name) => /^(FS|GetAddrInfo|GetNameInfo)Req/.test(name));
  process.env.UV_THREADPOOL_SIZE ??= mayHaveStarted ? '16' : '48';
};
