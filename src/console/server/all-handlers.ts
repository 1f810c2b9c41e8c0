import type { AllCalls } from '../api/all-calls.ts';
import { aboutHandlers } from './areas/about.ts';
import { accessHandlers } from './areas/access.ts';
import { configHandlers } from './areas/configs.ts';
import { connectorHandlers } from './areas/connectors.ts';
import { groupHandlers } from './areas/groups.ts';
import { overviewHandlers } from './areas/overview.ts';
import { pictureHandlers } from './areas/picture/handlers.ts';
import { rebalanceHandlers } from './areas/rebalance.ts';
import { recordsHandlers } from './areas/records.ts';
import { schemaHandlers } from './areas/schemas.ts';
import { timelineHandlers } from './areas/timeline/handlers.ts';
import { topicHandlers } from './areas/topics.ts';
import { znodeHandlers } from './areas/znodes.ts';
import type { AreaDependencies, Handlers } from './common/handlers.ts';

export function allHandlers(deps: AreaDependencies): Handlers<AllCalls> {
  return {
    ...aboutHandlers(deps),
    ...overviewHandlers(deps),
    ...pictureHandlers(deps),
    ...rebalanceHandlers(deps),
    ...timelineHandlers(deps),
    ...accessHandlers(deps),
    ...groupHandlers(deps),
    ...configHandlers(deps),
    ...topicHandlers(deps),
    ...schemaHandlers(deps),
    ...connectorHandlers(deps),
    ...znodeHandlers(deps),
    ...recordsHandlers(deps),
  };
}
