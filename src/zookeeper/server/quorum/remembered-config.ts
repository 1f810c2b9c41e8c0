import { parseJson } from '../../../base/json.ts';
import type { Disk } from '../../../env/disk.ts';
import { replaceFileAsync } from '../../../storage/replace-file.ts';
import { parseQuorumConfig } from '../../election/quorum-config.ts';
import type { QuorumVerifier } from '../../election/quorum-verifier.ts';
import { PersistenceError } from '../../persistence/persistence-error.ts';

/** The ensemble configurations that a server has accepted. */
export interface KnownConfigs {
  /** The operator's configuration, as of its last change. */
  readonly given: QuorumVerifier;
  readonly committed: QuorumVerifier;
  /** Equal to `committed` when no reconfiguration is pending. */
  readonly proposed: QuorumVerifier;
}

const FIELDS = ['given', 'committed', 'proposed'] as const;

/**
 * Stores the ensemble configurations in the data directory. The configuration files may be read-only, or
 * reset in each new container, and a server that forgets a reconfiguration could form a quorum with removed
 * servers. Apache's servers rely on those files alone.
 */
export class RememberedConfig {
  private readonly disk: Disk;
  private readonly path: string;
  private readonly checkHeld: () => void;

  /** `checkHeld` throws if another server has taken over the directory. */
  constructor(disk: Disk, dataDir: string, checkHeld: () => void) {
    this.disk = disk;
    this.checkHeld = checkHeld;
    this.path = `${dataDir}/version-2/ensemble`;
  }

  /** Returns undefined if nothing is stored yet. Throws PersistenceError. */
  read(): KnownConfigs | undefined {
    const { disk, path } = this;
    if (disk.stat(path) === undefined) return undefined;
    try {
      const texts = parseJson(disk.readFile(path).toString('utf8')) as Partial<Record<string, unknown>>;
      const [given, committed, proposed] = FIELDS.map((field) =>
        parseQuorumConfig(String(texts[field]), field),
      );
      if (given !== undefined && committed !== undefined && proposed !== undefined) {
        return { given, committed, proposed: proposed.version === committed.version ? committed : proposed };
      }
    } catch (cause) {
      throw new PersistenceError(
        `${path} cannot be read: ${String(cause)}. Remove it if the configuration file names the servers of the ensemble`,
        { cause },
      );
    }
    return undefined;
  }

  /** Durable when it resolves. Rejects with the disk's error. */
  write(configs: KnownConfigs): Promise<void> {
    const texts = Object.fromEntries(FIELDS.map((field) => [field, configs[field].toText()]));
    return replaceFileAsync(this.disk, this.path, Buffer.from(`${JSON.stringify(texts, null, 2)}\n`), () => {
      this.checkHeld();
      return true;
    });
  }
}
