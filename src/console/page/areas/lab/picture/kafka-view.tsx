import type { LabPicture } from '../../../../api/lab-picture.ts';
import { t as common } from '../../picture/texts.ts';
import { anchorOf, OTHER_CLIENTS } from '../common/anchors.ts';
import { BrokerCard, KeeperCard } from '../common/servers.tsx';
import { t } from '../common/texts.ts';
import { Waits } from '../common/waits.tsx';
import { Znodes } from '../zookeeper/znodes.tsx';
import { Producers } from './clients.tsx';
import { Groups, WaitingRecords } from './groups.tsx';
import { Partition } from './partitions.tsx';
import { Legend } from './records.tsx';

/** Their full rows do not fit above the open terminal. */
const MANY_PARTITIONS = 3;

interface Props {
  readonly picture: LabPicture;
  readonly topic: string;
  onTopic(topic: string): void;
}

/** ZooKeeper is at the top. Below it, records move from left to right: producers, brokers, groups. */
export function KafkaView({ picture, topic, onTopic }: Props) {
  const { subject, topics, keepers, brokers, partitions, znodes } = picture;
  const hasTopic = subject.topics.length > 0;
  return (
    <>
      <section class="card lab-ensemble">
        <div data-anchor={OTHER_CLIENTS.sessions}>
          <h2 title={common.ensembleHint}>ZooKeeper</h2>
        </div>
        <ul>
          {keepers.map((keeper) => (
            <KeeperCard key={keeper.id} keeper={keeper} anchor={anchorOf(keeper)} />
          ))}
        </ul>
        <Waits waits={picture.ensembleWaits} />
        {znodes.length > 0 && <Znodes znodes={znodes} />}
      </section>
      <div class="card lab-flow">
        {hasTopic && <Producers picture={picture} />}
        <section class="lab-brokers" data-many={partitions.length >= MANY_PARTITIONS}>
          <div class="row lab-title" data-arrow={hasTopic}>
            <h2>{hasTopic ? common.brokers : 'Kafka'}</h2>
            {topics.length > 0 && (
              <select
                aria-label={t.topic}
                value={topic}
                onChange={({ currentTarget }) => onTopic(currentTarget.value)}
              >
                {[...new Set([...topics, topic])].map((name) => (
                  <option key={name} value={name}>
                    {t.topic} {name}
                  </option>
                ))}
              </select>
            )}
          </div>
          <ul class="lab-cells">
            {brokers.map((broker) => (
              <BrokerCard key={broker.id} broker={broker} picture={picture} />
            ))}
          </ul>
          {partitions.map((partition) => (
            <Partition
              key={`${partition.topic}-${partition.partition}`}
              partition={partition}
              picture={picture}
            />
          ))}
          {partitions.length === 1 && <WaitingRecords picture={picture} />}
          {hasTopic && partitions.length === 0 && <p class="faint">{common.noPartitions}</p>}
        </section>
        {hasTopic && <Groups picture={picture} />}
        {partitions.length > 0 && <Legend hasSegments={subject.hasSegments === true} />}
      </div>
    </>
  );
}
