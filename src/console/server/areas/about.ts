import type { aboutCalls } from '../../api/about.ts';
import type { AreaDependencies, Handlers } from '../common/handlers.ts';

export function aboutHandlers({ options }: AreaDependencies): Handlers<typeof aboutCalls> {
  const { kafka, zookeeper, isReadOnly = false } = options;
  return {
    about: async () => ({
      bootstrapServers: kafka === undefined ? null : [kafka.bootstrapServers].flat().join(','),
      zookeeperConnect: zookeeper?.connectString ?? null,
      hasSchemaRegistry: options.schemaRegistry !== undefined,
      hasConnect: options.connectUrl !== undefined,
      isReadOnly,
      ...(options.lab && { isLab: true }),
    }),
  };
}
