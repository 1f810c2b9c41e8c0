import type { Znode } from '../../../api/znodes.ts';
import { href } from '../../common/address.ts';
import { useAbout, useRead } from '../../common/hooks.ts';
import { fromBase64, utf8Of } from '../../ui/byte-forms.ts';
import { Text } from '../../ui/text.tsx';
import { meaningOf, type Target } from './meanings.ts';
import { t } from './texts.ts';

/** `isWhole` means that the change affects the entire subtree. */
export function OwnerWarning({ owner, isWhole = false }: { owner: Znode['owner']; isWhole?: boolean }) {
  if (owner === null || (owner.path === '/' && !isWhole)) return null;
  return <p class="notice warn">{owner.name === 'kafka' ? t.kafkaWarning : t.zookeeperWarning}</p>;
}

/** Explains a znode that belongs to Kafka or ZooKeeper, and links to the related view. */
export function Explanation({ node: { owner, data } }: { node: Znode }) {
  const hasBrokers = useAbout().bootstrapServers !== null;
  const meaning = owner && meaningOf(owner.path, () => utf8Of(fromBase64(data ?? '')) ?? '');
  if (!owner || !meaning) return null;
  return (
    <p class="zmeaning">
      <span class="badge">{owner.name === 'kafka' ? 'Kafka' : 'ZooKeeper'}</span> {meaning.text}{' '}
      {hasBrokers && owner.name === 'kafka' && meaning.leadsTo && (
        <Lead clusterId={owner.clusterId} {...meaning.leadsTo} />
      )}
    </p>
  );
}

function Lead({ clusterId, view, query, label }: Target & { clusterId: string | null }) {
  const own = useRead('znodesClusterId', {}).data;
  if (own && own !== clusterId) return <span class="faint">{t.otherCluster}</span>;
  return (
    <a href={href(view, query)}>
      <Text>{label}</Text> →
    </a>
  );
}
