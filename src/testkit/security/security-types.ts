import type { AclBinding } from '../../clients/kafka/admin/acls.ts';
import type {
  ClusterSecurity,
  InitialAcl,
  Mechanism,
  SecurityOptions,
  UserAccess,
} from '../../embedded/security/security-types.ts';

export interface TestSecurityOptions
  extends Pick<SecurityOptions, 'protocol' | 'mechanisms' | 'users' | 'acls'> {
  /**
   * Whether clients must present a certificate. Default: only with `SSL`. `SSL` without certificates only encrypts,
   * and has no users or ACLs.
   */
  readonly clientCertificates?: boolean;
}

export interface CertificateOptions {
  /** Default: the first user besides `admin`. */
  readonly user?: string;
  /** Of both stores. Default `changeit`. */
  readonly password?: string;
}

/** Absolute paths. The stores are PKCS #12, and the other files are unencrypted PEM. */
export interface CertificateFiles {
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
  readonly trustStore: string;
  readonly keyStore: string;
  /** Of both stores. */
  readonly password: string;
}

/** The credentials and ACLs of a secured test cluster. */
export interface TestSecurity extends Pick<ClusterSecurity, 'protocol' | 'mechanisms' | 'ca' | 'users'> {
  /** Returns a user's credentials and client settings. Default: the first user besides `admin`. */
  user(name?: string, mechanism?: Mechanism): Omit<UserAccess, 'schemaRegistry'>;
  /** Writes the CA's certificate, and a user's certificate and key. Replaces files of the same names. */
  writeCertificates(directory: string, options?: CertificateOptions): Promise<CertificateFiles>;
  describeAcls(): Promise<readonly AclBinding[]>;
  /** Resolves when all reachable brokers apply the ACLs. */
  createAcls(acls: readonly InitialAcl[]): Promise<void>;
  /** Like `createAcls`. Deletes nothing if one of the ACLs does not exist. */
  deleteAcls(acls: readonly InitialAcl[]): Promise<void>;
}
