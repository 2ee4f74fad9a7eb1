/** Connects `@strongroom/workflows/shares` to the node, in the page's namespace. */
import { type Api, type Folder, folderOf, type Reply } from "@strongroom/workflows/shares";
import { orMissing, request } from "../../../api/request.ts";
import type { Entry } from "../store.ts";

export const api: Api = {
  randomId: () =>
    Array.from(crypto.getRandomValues(new Uint8Array(8)), (byte) => byte.toString(16).padStart(2, "0")).join(""),
  nowMs: Date.now,
  async send(call) {
    const reply = await orMissing(request<Reply | null>(call).then((body) => body ?? {}));
    return reply ?? undefined;
  },
};

/** The path of a secret stays without a slash at its end. */
export function folderAt({ mount, name, path, hasVersions }: Entry): Folder {
  return { ...folderOf({ mount: mount.path, hasVersions }, name), path };
}
