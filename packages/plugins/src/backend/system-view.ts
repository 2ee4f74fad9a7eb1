/** Answers what a plugin asks about its mount and the server. */
import { invalid, type PluginSystem } from "@strongroom/logical";
import { timestampFromMs } from "@strongroom/proto";
import type { SystemView } from "@strongroom/proto/plugins";
import type { Handlers } from "../process/callback-server.ts";
import { VAULT_VERSION } from "../process/handshake.ts";
import { InvalidAnswer, objectIn } from "./checks.ts";
import { nanosecondsOf, secondsOf } from "./durations.ts";

const no = () => ({ value: false });

export function systemView(system: PluginSystem): Handlers<typeof SystemView> {
  return {
    defaultLeaseTTL: () => ({ ttl: nanosecondsOf(system.settings().defaultLeaseTtlSeconds) }),
    maxLeaseTTL: () => ({ ttl: nanosecondsOf(system.settings().maxLeaseTtlSeconds) }),
    tainted: no,
    cachingDisabled: no,
    mlockEnabled: no,
    localMount: no,
    // No flag is set, so the plugin acts as on the active node of a primary cluster.
    replicationState: () => ({ state: 0 }),
    pluginEnv: () => ({ pluginEnvironment: { vaultVersion: VAULT_VERSION } }),
    async clusterInfo() {
      const { id, name } = await system.cluster();
      return { clusterId: id, clusterName: name };
    },
    async entityInfo({ entityId }) {
      const entity = entityId === "" ? undefined : await system.entity(entityId);
      if (entity === undefined) return {};
      const aliases = entity.aliases.map((alias) => ({ ...alias, namespaceId: entity.namespaceId }));
      return { entity: { ...entity, aliases } };
    },
    groupsForEntity: async ({ entityId }) => ({
      groups: entityId === "" ? [] : [...(await system.groupsOf(entityId))],
    }),
    generatePasswordFromPolicy: async ({ policyName }) => ({ password: await system.generatePassword(policyName) }),
    async responseWrapData({ data, ttl }) {
      const { token, accessor, creationPath, ...times } = await system.wrap(wrappable(data), secondsOf(ttl));
      const creationTime = timestampFromMs(times.creationTimeMs);
      return { wrapInfo: { token, accessor, creationPath, creationTime, ttl: nanosecondsOf(times.ttlSeconds) } };
    },
    generateIdentityToken() {
      throw invalid("Strongroom gives plugins no identity tokens. Configure the plugin with a credential of its own");
    },
    registerRotationJob: noRotationJobs,
    getRotationInformation: noRotationJobs,
    // Plugins call this when their settings ask for no schedule. No job exists, so that holds already.
    deregisterRotationJob: () => ({}),
  };
}

function noRotationJobs(): never {
  throw invalid(
    "Strongroom does not schedule the rotation of a plugin's root credential. Call its rotate-root instead",
  );
}

function wrappable(data: string): string {
  try {
    return objectIn(data, "the data to wrap") === undefined ? "{}" : data;
  } catch (error) {
    throw error instanceof InvalidAnswer ? invalid(error.message) : error;
  }
}
