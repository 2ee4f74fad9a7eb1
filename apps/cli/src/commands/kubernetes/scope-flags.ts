/** The flags that decide which objects the controller serves. */
import type { Scope } from "@strongroom/kubernetes/takeover";
import { LocalError } from "../../errors.ts";
import type { FlagValues } from "../../input/flags.ts";

export const SCOPE_FLAGS = {
  "only-namespace": {
    kind: "list",
    value: "NAME",
    help: "Leave the objects of all other namespaces to another controller. May be given more than once.",
  },
  "watch-namespace": {
    kind: "string",
    value: "NAME",
    help: "Serve only this namespace, and no ClusterSecretStore. A Role is then enough.",
  },
  "controller-class": {
    kind: "string",
    value: "CLASS",
    help: "Serve only the stores and generators with this spec.controller.",
    default: 'those without one, and "default"',
  },
  "allowed-address": {
    kind: "list",
    value: "URL",
    help: "Refuse stores that name another server than this. May be given more than once.",
  },
  "password-generator": { kind: "switch", help: "Also serve Password generators." },
  "openbao-provider": { kind: "switch", help: "Also serve stores with the provider openBao." },
  "cluster-external-secrets": { kind: "switch", help: "Also serve all ClusterExternalSecrets." },
  "push-secrets": { kind: "switch", help: "Also serve PushSecrets, where their stores consent." },
  "external-secrets": {
    kind: "switch",
    help: "Serve ExternalSecrets and their stores. With false, only SealedSecrets are served.",
    default: "true",
  },
} as const;

/** Throws `LocalError` for flags that contradict each other. */
export function scopeOptions(flags: FlagValues<typeof SCOPE_FLAGS>): Scope {
  const additions = ["cluster-external-secrets", "push-secrets", "password-generator", "openbao-provider"] as const;
  const needless = flags["external-secrets"] ? undefined : additions.find((name) => flags[name]);
  if (needless !== undefined) throw new LocalError(`-${needless} does not work with -external-secrets=false.`);
  return {
    watchNamespace: flags["watch-namespace"] || undefined,
    onlyNamespaces: flags["only-namespace"],
    controllerClass: flags["controller-class"] ?? "",
    allowedAddresses: flags["allowed-address"],
    externalSecrets: flags["external-secrets"],
    clusterExternalSecrets: flags["cluster-external-secrets"],
    pushSecrets: flags["push-secrets"],
    passwordGenerator: flags["password-generator"],
    openBaoProvider: flags["openbao-provider"],
  };
}
