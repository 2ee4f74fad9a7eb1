/** The rights that the last steps of a cut-over need. They are checked first, because the old server is sealed before those. */
import type { Api } from "@strongroom/client/commands";
import { RemoteError } from "../../errors.ts";

/** Throws `RemoteError` if the source says that the token may not seal it. */
export function requireSealRight(source: Api): Promise<void> {
  return requireSudo(source, { token: "The source's token", path: "sys/seal" });
}

/** Throws `RemoteError` if this cluster says that the token may not end the move. */
export function requireCutOverRight(api: Api): Promise<void> {
  return requireSudo(api, { token: "The token", path: "sys/move/cut-over" });
}

async function requireSudo(api: Api, { token, path }: Readonly<Record<"token" | "path", string>>): Promise<void> {
  const request = {
    method: "PUT",
    path: "sys/capabilities-self",
    body: JSON.stringify({ path }),
    inRoot: true,
  } as const;
  const { json } = await api.call(request, [403]);
  const held = json?.data?.["capabilities"] as readonly string[] | undefined;
  if (held === undefined || held.includes("root") || (held.includes("sudo") && held.includes("update"))) return;
  throw new RemoteError(`${token} needs update and sudo on ${path}. Nothing was changed.`, 403);
}
