import {
  type SecurityMigrationOptions,
  securityMigrationOptions as specs,
} from '../options/zookeeper-security-migration.ts';
import { introduction } from '../tool/introductions.ts';
import { parseToolArgs, runTool, usageExit } from '../tool/tool.ts';

const PURPOSE = introduction('zookeeper-security-migration');

/** `zookeeper-security-migration.sh`: restricts a cluster's znodes to its brokers, or opens them again. */
export const finished = runTool(
  async (args) => {
    const options: SecurityMigrationOptions = parseToolArgs(specs, PURPOSE, args);
    const { migrateSecurity } = await import('../kafka/security-migration.ts');
    return migrateSecurity(options, () => usageExit(specs, PURPOSE));
  },
  (error) => error.toTrace(),
);
