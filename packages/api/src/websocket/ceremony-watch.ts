/** `sys/ceremony/:id/watch`: each state of the ceremony, in the form of `sys/ceremony/:id`, up to its end. */
import { type CoreRequest, LiveStream } from "@strongroom/core";
import { type CeremonyViewsParts, ceremonyViews } from "../ceremony-views.ts";
import { errorReply, type Reply } from "../http/response-body.ts";

export const CEREMONY_PATH: RegExp = /^sys\/ceremony\/([0-9a-f-]{36})\/watch$/;

/** The stream, or the response if there is no such ceremony. */
export async function watchCeremony(parts: CeremonyViewsParts, request: CoreRequest): Promise<LiveStream | Reply> {
  const id = CEREMONY_PATH.exec(request.path)?.[1] ?? "";
  const abort = new AbortController();
  const views = ceremonyViews(parts, request, { id, signal: abort.signal });
  const first = await views.next();
  if (first.done === true) return errorReply(404, ["there is no such ceremony, or it ended a while ago"], request.id);
  return new LiveStream(async function* (signal) {
    signal.addEventListener("abort", () => abort.abort());
    yield first.value;
    for await (const view of views) if (!signal.aborted) yield view;
    signal.throwIfAborted();
  });
}
