/** Connects `@strongroom/workflows` to the node, in the page's namespace. */
import type { Api, Reply } from "@strongroom/workflows/shares";
import { orMissing, request } from "./request.ts";

export const api: Api = {
  async send(call) {
    const reply = await orMissing(request<Reply | null>(call).then((body) => body ?? {}));
    return reply ?? undefined;
  },
};
