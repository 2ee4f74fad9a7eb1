/** A stored role: `roles/NAME`. */
import { NamedRows } from "@strongroom/logical";

export interface RoleRow {
  /** The name of the connection. */
  readonly connection: string;
  /** 0: the mount's. */
  readonly defaultTtlSeconds: number;
  readonly maxTtlSeconds: number;
  /** Statements are stored as the client wrote them. */
  readonly creation: readonly string[];
  readonly revocation: readonly string[];
  readonly rollback: readonly string[];
  readonly renewal: readonly string[];
  readonly credential: CredentialConfig;
  readonly verifiesLogin?: true;
}

export interface CredentialConfig {
  readonly type: string;
  readonly settings: Readonly<Record<string, string>>;
}

export const ROLES: NamedRows<RoleRow> = new NamedRows({ folder: "roles/", noun: "role", format: 1, cached: true });
