/** Reads a service account from the API server: for its annotations, and for a renewal that has no token to review. */

import { callApi } from "@strongroom/cloud/engines";
import { type ApiServer, KubernetesError } from "@strongroom/cloud/kubernetes";
import { denied, type JsonNode } from "@strongroom/logical";
import type { ServiceAccount } from "./account-token.ts";

const UNCHECKED = "the service account cannot be checked";
const METADATA_PREFIX = "vault.hashicorp.com/alias-metadata-";

/** An account that was deleted and created again has another uid. With `isOptional`, a mount that may not ask passes. Throws `LogicalError`. */
export async function checkAccountExists(
  server: ApiServer,
  account: ServiceAccount,
  { signal, isOptional }: { readonly signal: AbortSignal; readonly isOptional: boolean },
): Promise<void> {
  if (server.token !== "")
    await readAccount(server, account, { signal, advice: isOptional ? undefined : "log in again" });
  else if (!isOptional) throw denied(`${UNCHECKED} without token_reviewer_jwt: log in again`);
}

/** The annotations that are meant for the alias, without their prefix. Throws `LogicalError`. */
export async function annotatedMetadata(
  server: ApiServer,
  account: ServiceAccount,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const found = await readAccount(server, account, { signal, advice: "use_annotations_as_alias_metadata needs that" });
  const annotations = found?.at("metadata", "annotations");
  return new Map(
    (annotations?.isObject() ? annotations.members() : [])
      .filter(({ key }) => key.startsWith(METADATA_PREFIX))
      .map(({ key, value }) => [key.slice(METADATA_PREFIX.length), value.asString() ?? ""]),
  );
}

/** Without `advice`, it returns undefined if the reviewer may not read the account. */
async function readAccount(
  server: ApiServer,
  account: ServiceAccount,
  { signal, advice }: { readonly signal: AbortSignal; readonly advice: string | undefined },
): Promise<JsonNode | undefined> {
  const path = ["api", "v1", "namespaces", account.namespace, "serviceaccounts", account.name];
  const found = await callApi(server, { method: "GET", path }, signal).catch((error: unknown) => {
    if (!(error instanceof KubernetesError)) throw error;
    const { responseStatus } = error;
    if (responseStatus === 404) return undefined;
    if (responseStatus === 401) throw denied("the API server does not accept the reviewer's token");
    if (responseStatus === 403 && advice === undefined) return "forbidden" as const;
    if (responseStatus === 403) throw denied(`${UNCHECKED}, since the reviewer may not get serviceaccounts: ${advice}`);
    throw new KubernetesError(responseStatus, "the service account was not checked");
  });
  if (found === "forbidden") return undefined;
  const isDeleted = found?.at("metadata", "deletionTimestamp")?.asString() !== undefined;
  if (found === undefined || isDeleted || found.at("metadata", "uid")?.asString() !== account.uid) {
    throw denied("the service account no longer exists");
  }
  return found;
}
