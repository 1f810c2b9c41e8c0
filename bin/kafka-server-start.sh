#!/usr/bin/env node
// Four for each of several disks (src/env/node/thread-shares.ts). Here, for the first import starts the pool.
process.env.UV_THREADPOOL_SIZE ??= "16";
import("../dist/bundle/kafka-server-start.js").catch((error) => require("./unbuilt")(error));
