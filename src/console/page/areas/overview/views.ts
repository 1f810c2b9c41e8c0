import type { View } from '../../common/view.ts';
import { BrokerPage } from './broker.tsx';
import { OverviewPage } from './overview.tsx';
import { t } from './texts.ts';

export const overviewViews: readonly View[] = [
  { name: 'overview', title: () => t.overview, Page: OverviewPage },
  { name: 'broker', title: () => t.broker, needs: 'kafka', within: 'overview', Page: BrokerPage },
];
