/** Answers what a plugin may ask of the server, within the namespace of its mount. */
import { type MountInfo, type PluginEntity, type PluginGroup, type PluginSystem, RawJson } from "@strongroom/logical";
import { type Entropy, fromUtf8, present, utf8 } from "@strongroom/runtime";
import type { ReplicatedStore, Transaction } from "@strongroom/storage";
import { randomUuid } from "../common/base62.ts";
import { namespaceOf } from "../common/namespace.ts";
import { spellingOf } from "../identity/entity.ts";
import type { Identities } from "../identity/identities.ts";
import type { Mounts } from "../mounts/mounts.ts";
import type { SealGate } from "../node/seal-gate.ts";
import type { PasswordPolicyStore } from "../policies/password-policy-store.ts";
import type { ResponseWrapper } from "../wrapping/response-wrapper.ts";

const WRAPPING_PATH = "sys/wrapping/wrap";

export interface PluginSystemParts {
  readonly store: ReplicatedStore;
  readonly seal: Pick<SealGate, "status">;
  readonly entropy: Entropy;
  readonly mounts: Mounts;
  readonly identities: Identities;
  readonly passwordPolicies: PasswordPolicyStore;
  readonly wrapper: ResponseWrapper;
}

/** The mount as it is now, and transactions in its namespace. */
export interface SystemScope {
  mount(): MountInfo;
  read<T>(body: (tx: Transaction) => T): Promise<T>;
  write<T>(body: (tx: Transaction) => T): Promise<T>;
}

export function pluginSystem(parts: PluginSystemParts, scope: SystemScope): PluginSystem {
  const { store, seal, entropy, passwordPolicies, wrapper } = parts;
  return {
    settings() {
      const { path, config } = scope.mount();
      return {
        path,
        defaultLeaseTtlSeconds: config.defaultLeaseTtlSeconds,
        maxLeaseTtlSeconds: config.maxLeaseTtlSeconds,
      };
    },
    async cluster() {
      const { clusterId = "", clusterName = "" } = await seal.status();
      return { id: clusterId, name: clusterName };
    },
    entity: (id) => scope.read((tx) => entityOf(parts, tx, id)),
    groupsOf: (id) => scope.read((tx) => groupsOf(parts, tx, id)),
    generatePassword: (policy) => scope.read((tx) => passwordPolicies.generate(tx, policy, entropy)),
    wrap: (data, wrapTtlSeconds) =>
      scope.write((tx) => {
        const result = {
          kind: "data",
          status: 200,
          data: new RawJson(utf8(data)),
          mountType: scope.mount().type,
        } as const;
        const request = { id: randomUuid(entropy), path: WRAPPING_PATH, wrapTtlSeconds };
        const wrapped = wrapper.wrap(tx, result, { request, origin: {}, nowMs: store.logTimeMs() });
        const info = present(wrapped.kind === "data" ? wrapped.wrap : undefined, "data is wrapped");
        return { ...info, token: fromUtf8(info.token) };
      }),
  };
}

function entityOf({ identities, mounts }: PluginSystemParts, tx: Transaction, id: string): PluginEntity | undefined {
  const entity = identities.of(tx, id, "disabled")?.entity;
  if (entity === undefined) return undefined;
  const { state, token } = mounts.table(tx, "read");
  const methods = [token.entry, ...state.mounts];
  const aliases = entity.aliases.map((alias) => ({
    id: alias.id,
    name: spellingOf(alias),
    mountType: methods.find(({ accessor }) => accessor === alias.mountAccessor)?.type ?? "",
    mountAccessor: alias.mountAccessor,
    metadata: alias.metadata,
    customMetadata: alias.customMetadata,
  }));
  return { ...described(tx, entity), disabled: entity.disabled, aliases };
}

function groupsOf({ identities }: PluginSystemParts, tx: Transaction, entityId: string): readonly PluginGroup[] {
  const entity = identities.of(tx, entityId, "disabled")?.entity;
  if (entity === undefined) return [];
  const { direct, inherited } = identities.groups.ofEntity(tx, entity);
  return [...direct, ...inherited].map((group) => described(tx, group));
}

function described(tx: Transaction, { id, name, metadata }: Omit<PluginGroup, "namespaceId">): PluginGroup {
  return { id, name, metadata, namespaceId: namespaceOf(tx).id };
}
