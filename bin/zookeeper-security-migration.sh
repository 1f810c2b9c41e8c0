#!/usr/bin/env node
import("../dist/bundle/zookeeper-security-migration.js").catch((error) => require("./unbuilt")(error));
