#!/usr/bin/env node
import("../dist/bundle/kafka-share-groups.js").catch((error) => require("./unbuilt")(error));
