import { OverviewPage } from './areas/overview/overview.tsx';
import { texts } from './common/language.ts';
import type { View } from './common/view.ts';
import { deferredPage, LabPage } from './deferred-page.tsx';

const t = texts({
  lab: ['Lab', '实验室'],
  overview: ['Overview', '概览'],
  cluster: ['Cluster', '集群'],
  timeline: ['Timeline', '时间线'],
  broker: ['Broker', 'Broker'],
  topics: ['Topics', '主题'],
  topic: ['Topic', '主题'],
  groups: ['Groups', '消费组'],
  group: ['Group', '消费组'],
  schemas: ['Schemas', 'Schema'],
  subject: ['Subject', 'Subject'],
  schema: ['Schema', 'Schema'],
  connectors: ['Connectors', '连接器'],
  connector: ['Connector', '连接器'],
  access: ['Access', '访问控制'],
  znodes: ['Znodes', 'Znode'],
});

/** In menu order. The first one that the console serves is its home page. */
export const allViews: readonly View[] = [
  { name: 'lab', title: () => t.lab, needs: 'lab', Page: LabPage },
  { name: 'overview', title: () => t.overview, Page: OverviewPage },
  { name: 'cluster', title: () => t.cluster, Page: deferredPage('PicturePage') },
  { name: 'timeline', title: () => t.timeline, Page: deferredPage('TimelinePage') },
  {
    name: 'broker',
    title: () => t.broker,
    needs: 'kafka',
    within: 'overview',
    Page: deferredPage('BrokerPage'),
  },
  { name: 'topics', title: () => t.topics, needs: 'kafka', Page: deferredPage('TopicsPage') },
  { name: 'topic', title: () => t.topic, needs: 'kafka', within: 'topics', Page: deferredPage('TopicPage') },
  { name: 'groups', title: () => t.groups, needs: 'kafka', Page: deferredPage('GroupsPage') },
  { name: 'group', title: () => t.group, needs: 'kafka', within: 'groups', Page: deferredPage('GroupPage') },
  { name: 'schemas', title: () => t.schemas, needs: 'registry', Page: deferredPage('SubjectsPage') },
  {
    name: 'subject',
    title: () => t.subject,
    needs: 'registry',
    within: 'schemas',
    Page: deferredPage('SubjectPage'),
  },
  {
    name: 'register',
    title: () => t.schema,
    needs: 'registry',
    within: 'schemas',
    Page: deferredPage('RegisterPage'),
  },
  { name: 'connectors', title: () => t.connectors, needs: 'connect', Page: deferredPage('ConnectorsPage') },
  {
    name: 'connector',
    title: () => t.connector,
    needs: 'connect',
    within: 'connectors',
    Page: deferredPage('ConnectorPage'),
  },
  {
    name: 'edit-connector',
    title: () => t.connector,
    needs: 'connect',
    within: 'connectors',
    Page: deferredPage('ConnectorEditorPage'),
  },
  { name: 'access', title: () => t.access, needs: 'kafka', Page: deferredPage('AccessPage') },
  { name: 'znodes', title: () => t.znodes, needs: 'zookeeper', Page: deferredPage('ZnodesPage') },
];
