/** Token roles: determine the properties of tokens created with them. One encrypted system row each. */
import type { BarrierView } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { namespaceOf } from "../common/namespace.ts";
import { type BarrierViews, scopesOf } from "../common/system-scope.ts";

export interface TokenRole {
  readonly allowedPolicies: readonly string[];
  readonly disallowedPolicies: readonly string[];
  /** Patterns of policies, with a `*` at the end or anywhere. */
  readonly allowedPoliciesGlob: readonly string[];
  readonly disallowedPoliciesGlob: readonly string[];
  /** Decides about a role that only forbids policies; see `allowsAllOthers`. A row of 0.7.0 lacks it, and has it set. */
  readonly allowsOthers: boolean;
  readonly orphan: boolean;
  readonly renewable: boolean;
  /** Appended to the path of tokens that the role creates. */
  readonly pathSuffix: string;
  readonly allowedEntityAliases: readonly string[];
  /** The period in seconds; 0 if there is none. */
  readonly periodSeconds: number;
  readonly explicitMaxTtlSeconds: number;
  readonly boundCidrs: readonly string[];
  readonly noDefaultPolicy: boolean;
  /** 0: unlimited. */
  readonly numUses: number;
  readonly tokenType: "service" | "batch" | "default-service" | "default-batch";
}

export const NEW_ROLE: TokenRole = {
  allowedPolicies: [],
  disallowedPolicies: [],
  allowedPoliciesGlob: [],
  disallowedPoliciesGlob: [],
  allowsOthers: false,
  orphan: false,
  renewable: true,
  pathSuffix: "",
  allowedEntityAliases: [],
  periodSeconds: 0,
  explicitMaxTtlSeconds: 0,
  boundCidrs: [],
  noDefaultPolicy: false,
  numUses: 0,
  tokenType: "default-service",
};

/** True if the role allows or forbids any policy. */
export function restricts(role: TokenRole): boolean {
  const lists = [role.allowedPolicies, role.disallowedPolicies, role.allowedPoliciesGlob, role.disallowedPoliciesGlob];
  return lists.some((list) => list.length > 0);
}

const DIRECTORY = "core/token-roles/";
const ROW = new JsonRow<TokenRole>("a token role", { version: 1, defaults: { allowsOthers: true } });

export class TokenRoles {
  readonly #barrier: BarrierViews;

  constructor(barrier: BarrierViews) {
    this.#barrier = barrier;
  }

  /** Guarded. */
  get(tx: Transaction, name: string): TokenRole | undefined {
    const role = ROW.read(this.#view(tx), DIRECTORY + name);
    // In 0.7.0, a role that restricted no policy did not omit `default` either. Its tokens may need that to renew themselves.
    return role?.allowsOthers && !restricts(role) ? { ...role, noDefaultPolicy: false } : role;
  }

  put(tx: Transaction, name: string, role: TokenRole): void {
    ROW.write(this.#view(tx), DIRECTORY + name, role);
  }

  delete(tx: Transaction, name: string): void {
    this.#view(tx).delete(DIRECTORY + name);
  }

  list(tx: Transaction): Promise<readonly string[]> {
    return this.#view(tx).list(DIRECTORY);
  }

  #view(tx: Transaction): BarrierView {
    return this.#barrier.view(tx, scopesOf(namespaceOf(tx)).system);
  }
}
