/**
 * CommonJS source that makes a Node process call `hook` before each sync: an fsync, an fdatasync, or a write to a file
 * that was opened with `O_DSYNC`. `hook` is the source of a function that can use `fs`, and may return
 * a delay for the sync in milliseconds.
 */
export function beforeEachSync(hook: string): string {
  return `{
  const fs = require('node:fs');
  const hook = ${hook};
  const still = new Int32Array(new SharedArrayBuffer(4));
  const durable = new Set();
  const isDurable = (flags) => (flags & fs.constants.O_DSYNC) !== 0;
  // A proxy keeps the properties that util.promisify reads.
  const replace = (name, call) => {
    fs[name] = new Proxy(fs[name], { apply: (real, _this, args) => call(real, ...args) });
  };

  replace('open', (open, path, ...rest) => {
    const done = rest.pop();
    open(path, ...rest, (error, fd) => {
      if (error === null && isDurable(rest[0])) durable.add(fd);
      done(error, fd);
    });
  });
  replace('openSync', (open, path, ...rest) => {
    const fd = open(path, ...rest);
    if (isDurable(rest[0])) durable.add(fd);
    return fd;
  });
  for (const name of ['close', 'closeSync']) {
    replace(name, (close, fd, ...rest) => {
      durable.delete(fd);
      return close(fd, ...rest);
    });
  }

  for (const name of ['fsync', 'fdatasync', 'write', 'writev']) {
    const delayMs = (fd) => (name.endsWith('sync') || durable.has(fd) ? (hook() ?? 0) : 0);
    replace(name, (call, fd, ...rest) => {
      const ms = delayMs(fd);
      if (ms > 0) setTimeout(call, ms, fd, ...rest);
      else call(fd, ...rest);
    });
    replace(name + 'Sync', (call, fd, ...rest) => {
      const ms = delayMs(fd);
      if (ms > 0) Atomics.wait(still, 0, 0, ms);
      return call(fd, ...rest);
    });
  }
  require('node:module').syncBuiltinESMExports();
}
`;
}
