import type { aboutCalls } from '../../api/about.ts';
import type { AreaParts, Handlers } from '../common/handlers.ts';

export function aboutHandlers({ options }: AreaParts): Handlers<typeof aboutCalls> {
  const { kafka, zookeeper, isReadOnly = false } = options;
  return {
    about: async () => ({
      bootstrapServers: kafka === undefined ? null : [kafka.bootstrapServers].flat().join(','),
      zookeeperConnect: zookeeper?.connectString ?? null,
      isReadOnly,
    }),
  };
}
