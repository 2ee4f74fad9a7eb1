import { readBuild, VERSION } from "@strongroom/runtime";
import type { Connection } from "./connection.ts";
import { ServerApi } from "./server-api.ts";

/** Names both releases if the server says that it runs another than this command, as after an upgrade without a restart. */
export async function otherRelease(connection: Connection): Promise<string | undefined> {
  const api = new ServerApi({ ...connection, namespace: undefined, retries: 0 });
  const response = await api.send({ method: "GET", path: "sys/seal-status" }).catch(() => undefined);
  const { strongroom_version: version, strongroom_commit: commit = "unknown" } = response?.json ?? {};
  const own = readBuild().commit;
  const isOtherBuild = commit !== own && ![commit, own].includes("unknown");
  if (typeof version !== "string" || (version === VERSION && !isOtherBuild)) return undefined;
  return `The server runs ${version} (commit ${String(commit)}), but this command is ${VERSION} (commit ${own})`;
}
