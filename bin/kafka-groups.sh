#!/usr/bin/env node
import("../dist/bundle/kafka-groups.js").catch((error) => require("./unbuilt")(error));
