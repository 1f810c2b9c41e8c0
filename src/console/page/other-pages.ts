// The pages that the overview does not need. They are bundled separately: see deferred-page.tsx.

export { AccessPage } from './areas/access/access.tsx';
export { ConnectorPage } from './areas/connectors/connector.tsx';
export { ConnectorsPage } from './areas/connectors/connectors.tsx';
export { ConnectorEditorPage } from './areas/connectors/editor.tsx';
export { GroupPage } from './areas/groups/group.tsx';
export { GroupsPage } from './areas/groups/groups.tsx';
export { BrokerPage } from './areas/overview/broker.tsx';
export { PicturePage } from './areas/picture/picture.tsx';
export { RegisterPage } from './areas/schemas/register.tsx';
export { SubjectPage } from './areas/schemas/subject.tsx';
export { SubjectsPage } from './areas/schemas/subjects.tsx';
export { TimelinePage } from './areas/timeline/timeline.tsx';
export { TopicPage } from './areas/topics/topic.tsx';
export { TopicsPage } from './areas/topics/topics.tsx';
export { ZnodesPage } from './areas/znodes/znodes.tsx';

export const importLab = () => import('./areas/lab/lab.tsx');
