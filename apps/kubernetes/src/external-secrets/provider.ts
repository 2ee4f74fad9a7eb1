/** The providers of a store. `openBao` differs from `vault` in a few names and defaults. */
import { SetupError } from "../cluster/errors.ts";
import type { OpenBaoProvider, Provider, StoreSpec } from "./specs.ts";

/** Throws `SetupError`. */
export function providerOf({ provider: { vault, openBao } }: StoreSpec): Provider {
  if (vault !== undefined && openBao === undefined) return vault;
  if (openBao !== undefined && vault === undefined) return fromOpenBao(openBao);
  throw new SetupError("spec.provider must have exactly one of vault and openBao");
}

function fromOpenBao({ auth: { kubernetes, jwt, ...logins } = {}, path, ...server }: OpenBaoProvider): Provider {
  const request = jwt?.kubernetesServiceAccountToken;
  // The audiences of the account's reference do not count here.
  const token = request && {
    ...request,
    audiences: request.audiences ?? ["openbao"],
    serviceAccountRef: { ...request.serviceAccountRef, audiences: [] },
  };
  const auth = {
    ...logins,
    ...(kubernetes && { kubernetes: { ...kubernetes, mountPath: kubernetes.path } }),
    ...(jwt && { jwt: { ...jwt, ...(token && { kubernetesServiceAccountToken: token }) } }),
  };
  return { ...server, path: path || "kv", auth, isOpenBao: true };
}
