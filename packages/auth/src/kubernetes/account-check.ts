/** Asks the API server whether a service account still exists, for a renewal that has no token of the account to review. */

import { callApi } from "@strongroom/cloud/engines";
import { type ApiServer, KubernetesError } from "@strongroom/cloud/kubernetes";
import { denied, type ServiceAccount } from "./account-token.ts";

const UNCHECKED = "the service account cannot be checked";

/** An account that was deleted and created again has another uid. Throws `LogicalError`. */
export async function checkAccountExists(
  server: ApiServer,
  account: ServiceAccount,
  signal: AbortSignal,
): Promise<void> {
  if (server.token === "") throw denied(`${UNCHECKED} without token_reviewer_jwt: log in again`);
  const path = ["api", "v1", "namespaces", account.namespace, "serviceaccounts", account.name];
  const found = await callApi(server, { method: "GET", path }, signal).catch((error: unknown) => {
    if (!(error instanceof KubernetesError)) throw error;
    const { responseStatus } = error;
    if (responseStatus === 404) return undefined;
    if (responseStatus === 401) throw denied("the API server does not accept the reviewer's token");
    if (responseStatus === 403)
      throw denied(`${UNCHECKED}, since the reviewer may not get serviceaccounts: log in again`);
    throw new KubernetesError(responseStatus, "the service account was not checked");
  });
  const isDeleted = found?.at("metadata", "deletionTimestamp")?.asString() !== undefined;
  if (isDeleted || found?.at("metadata", "uid")?.asString() !== account.uid) {
    throw denied("the service account no longer exists");
  }
}
