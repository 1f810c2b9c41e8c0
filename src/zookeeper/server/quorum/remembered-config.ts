import { parseJson } from '../../../base/json.ts';
import type { Disk } from '../../../env/disk.ts';
import { replaceFileAsync } from '../../../storage/replace-file.ts';
import { parseQuorumConfig } from '../../election/quorum-config.ts';
import type { QuorumVerifier } from '../../election/quorum-verifier.ts';
import { PersistenceError } from '../../persistence/persistence-error.ts';

/** What a server has agreed to, as to who belongs to its ensemble. */
export interface KnownConfigs {
  /** What the operator had written when that was last something new. */
  readonly given: QuorumVerifier;
  readonly committed: QuorumVerifier;
  /** That of `committed` when nothing is being proposed. */
  readonly proposed: QuorumVerifier;
}

const FIELDS = ['given', 'committed', 'proposed'] as const;

/**
 * The configurations of an ensemble beside the data of a server. The files of the configuration may be where the server
 * cannot write, or be as on the first day in each new container; a server that forgets what it has agreed to can help
 * those to a majority that are none any more. Apache's servers keep nothing but those files.
 */
export class RememberedConfig {
  private readonly disk: Disk;
  private readonly path: string;
  private readonly checkHeld: () => void;

  /** `checkHeld` throws when the directory is another server's by now. */
  constructor(disk: Disk, dataDir: string, checkHeld: () => void) {
    this.disk = disk;
    this.checkHeld = checkHeld;
    this.path = `${dataDir}/version-2/ensemble`;
  }

  /** Undefined when there is none yet. Throws PersistenceError. */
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
