import { aboutCalls } from './about.ts';
import { accessCalls } from './access.ts';
import { configCalls } from './configs.ts';
import { connectorCalls } from './connectors.ts';
import { groupCalls } from './groups.ts';
import { overviewCalls } from './overview.ts';
import { pictureCalls } from './picture.ts';
import { rebalanceCalls } from './rebalance.ts';
import { recordsCalls } from './records.ts';
import { schemaCalls } from './schemas.ts';
import { timelineCalls } from './timeline.ts';
import { topicCalls } from './topics.ts';
import { znodeCalls } from './znodes.ts';

export const allCalls = {
  ...aboutCalls,
  ...overviewCalls,
  ...pictureCalls,
  ...rebalanceCalls,
  ...timelineCalls,
  ...accessCalls,
  ...groupCalls,
  ...configCalls,
  ...topicCalls,
  ...schemaCalls,
  ...connectorCalls,
  ...znodeCalls,
  ...recordsCalls,
};

export type AllCalls = typeof allCalls;
