/** How the commands that an operator runs once reach the cluster, which they only read, and Strongroom. */
import { auth, type Delivery } from "@strongroom/delivery";
import { findAccess, KubeApi } from "@strongroom/kubernetes/takeover";
import { AssertionError } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { LocalError } from "../../errors.ts";
import type { Connection } from "../../http/connection.ts";
import type { Context } from "../../input/context.ts";
import type { FlagValues } from "../../input/flags.ts";
import { openDelivery } from "../../run/open-delivery.ts";
import type { ACCESS_FLAGS } from "./common-flags.ts";

export async function readOnlyApi({ environment }: Context, flags: FlagValues<typeof ACCESS_FLAGS>): Promise<KubeApi> {
  const access = await findAccess({ environment, kubeconfig: flags.kubeconfig, context: flags.context }, nodeClock);
  return new KubeApi(access, () => {
    throw new AssertionError("this command changes nothing in the cluster");
  });
}

/** Returns the function that connects to a namespace, by default that of the connection. Throws `LocalError`. */
export function connector(connection: Connection): (namespace?: string) => Delivery {
  const { token, preview, wrapTtl } = connection;
  if (preview !== undefined || wrapTtl !== undefined) {
    throw new LocalError("This command makes many requests, so it can neither print nor wrap one.");
  }
  const options = { login: token ? auth.token(token) : undefined, follows: false };
  return (namespace = connection.namespace) =>
    openDelivery({ ...connection, namespace: namespace || undefined }, options);
}
