import { pageOf } from '../../../api/lists.ts';
import type { Picture, pictureCalls } from '../../../api/picture.ts';
import type { AreaDependencies, Handler, Handlers } from '../../common/handlers.ts';
import { Brokers } from './brokers.ts';
import { Groups } from './groups.ts';
import { Keepers } from './keepers.ts';
import { Partitions } from './partitions.ts';

const WITHOUT_KAFKA: Omit<Picture, 'keepers'> = {
  brokers: [],
  controllerId: null,
  partitions: pageOf([], 0),
  troubles: [],
  groups: pageOf([], 0),
  failures: [],
};

export function pictureHandlers(deps: AreaDependencies): Handlers<typeof pictureCalls> {
  const { options, clusters } = deps;
  const keepers = new Keepers(deps);
  const brokers = new Brokers(deps);
  const partitions = new Partitions(deps);
  const groups = new Groups(deps);

  const readKafka = async (...[input, signal]: Parameters<Handler<typeof pictureCalls.picture>>) => {
    if (options.kafka === undefined) return WITHOUT_KAFKA;
    const state = await brokers.read();
    const [ofPartitions, ofGroups] = await Promise.all([
      partitions.read(clusters.monitor().admin, state, input, signal),
      groups.read(state, input, signal),
    ]);
    const { topics: _, ...cluster } = state;
    return { ...cluster, ...ofPartitions, ...ofGroups, failures: [...state.failures, ...ofGroups.failures] };
  };

  return {
    async picture(input, signal) {
      const [ensemble, kafka] = await Promise.all([keepers.read(), readKafka(input, signal)]);
      return { ...ensemble, ...kafka };
    },
  };
}
