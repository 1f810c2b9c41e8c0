import type { ImageChange } from './cluster-image.ts';
import type { PartitionLeadership, ReplicaAssignment } from './model.ts';

/**
 * The header of the controller's commands: LeaderAndIsr, UpdateMetadata and StopReplica. A broker rejects a
 * command with an older controller epoch than it has seen (STALE_CONTROLLER_EPOCH), or with a broker epoch
 * other than its own (STALE_BROKER_EPOCH).
 */
export interface CommandHeader {
  controllerId: number;
  controllerEpoch: number;
  /** The broker epoch of the recipient. */
  brokerEpoch: number;
}

export interface LeaderAndIsrPartition extends PartitionLeadership, ReplicaAssignment {
  topic: string;
  topicId: string;
  partition: number;
  /** The replica is being created, so a missing log does not mean lost data. */
  isNew: boolean;
}

export interface LeaderAndIsrCommand extends CommandHeader {
  kind: 'leaderAndIsr';
  partitions: readonly LeaderAndIsrPartition[];
}

export interface UpdateMetadataCommand extends CommandHeader {
  kind: 'updateMetadata';
  change: ImageChange;
}

export interface StopReplicaPartition {
  topic: string;
  partition: number;
  /** The leader epoch of the command: -2 if the topic is being deleted, -1 if unknown. */
  leaderEpoch: number;
  /** Whether to delete the log too. */
  deletePartition: boolean;
}

export interface StopReplicaCommand extends CommandHeader {
  kind: 'stopReplica';
  partitions: readonly StopReplicaPartition[];
}

export type ControllerCommand = LeaderAndIsrCommand | UpdateMetadataCommand | StopReplicaCommand;

/** A broker's response. Error codes are those of the protocol; 0 means success. */
export interface CommandResult {
  errorCode: number;
  /** Only partitions named in the command; none when the command as a whole failed. */
  partitions: readonly { topic: string; partition: number; errorCode: number }[];
}

/** Applies controller commands on a broker, one at a time, in call order. */
export interface CommandTarget {
  leaderAndIsr(command: LeaderAndIsrCommand): Promise<CommandResult>;
  stopReplica(command: StopReplicaCommand): Promise<CommandResult>;
  updateMetadata(command: UpdateMetadataCommand): Promise<CommandResult>;
}

export function applyCommand(target: CommandTarget, command: ControllerCommand): Promise<CommandResult> {
  switch (command.kind) {
    case 'leaderAndIsr':
      return target.leaderAndIsr(command);
    case 'stopReplica':
      return target.stopReplica(command);
    case 'updateMetadata':
      return target.updateMetadata(command);
  }
}
