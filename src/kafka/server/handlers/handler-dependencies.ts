import type { Env } from '../../../env/env.ts';
import type { EventHistory } from '../../../events/history.ts';
import type { AppliedConfigs } from '../../api/configs/await-applied.ts';
import type { LoggerLevels } from '../../api/configs/logger-configs.ts';
import type { ListenerSecurity } from '../../authentication/listener-security.ts';
import type { AclAdmin } from '../../authorizer/acl-admin.ts';
import type { BrokerConfig } from '../../config/broker-config.ts';
import type { Controller } from '../../controller/controller.ts';
import type { GroupConfigs } from '../../dynamic-config/group-configs.ts';
import type { TopicConfigs } from '../../dynamic-config/topic-configs.ts';
import type { LogManager } from '../../log/log-manager.ts';
import type { CommandTarget } from '../../metadata/controller-commands.ts';
import type { MetadataCache } from '../../metadata/metadata-cache.ts';
import type { ReplicaManager } from '../../replica/replica-manager.ts';
import type { TokenManager } from '../../tokens/token-manager.ts';
import type { ZkStores } from '../../zk/stores.ts';
import type { Coordination } from '../coordinators/coordination.ts';
import type { IncompleteReplicas } from '../recovery/incomplete-replicas.ts';
import type { LogReport } from '../recovery/log-report.ts';
import type { BrokerIdentity } from '../startup/broker-identity.ts';

/** The broker components that handlers use. */
export interface HandlerDependencies extends AppliedConfigs {
  readonly env: Env;
  /** Returns the current configuration, which dynamic updates replace. */
  readonly config: () => BrokerConfig;
  readonly identity: BrokerIdentity;
  readonly stores: ZkStores;
  readonly metadata: MetadataCache;
  readonly events: EventHistory;
  readonly logs: LogManager;
  readonly loggers: LoggerLevels;
  readonly topicConfigs: TopicConfigs;
  readonly groupConfigs: GroupConfigs;
  readonly logReport: Pick<LogReport, 'isMissing'>;
  readonly incompleteReplicas: Pick<IncompleteReplicas, 'has'>;
  readonly replicas: ReplicaManager;
  readonly controller: Controller;
  readonly commands: CommandTarget;
  readonly coordination: Coordination;
  readonly security: Pick<ListenerSecurity, 'check' | 'exchangeStores' | 'hasPlainUser'>;
  readonly hasInterceptors: boolean;
  /** Undefined without an authorizer. */
  readonly acls: AclAdmin | undefined;
  /** Undefined without a key for delegation tokens. */
  readonly tokens: TokenManager | undefined;
}
