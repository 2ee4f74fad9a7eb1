/** A watch that continues after the last revision that it delivered. */
import { WatchService } from "@strongroom/proto";
import { type ResumeOptions, resume } from "../session/resume.ts";
import type { Session } from "../session/session.ts";
import type { WatchEvent, WatchOptions } from "../types.ts";
import type { Consumer } from "./consumer.ts";
import { eventFrom } from "./convert.ts";

interface Watch extends WatchOptions, Pick<ResumeOptions, "onDisconnect" | "inBackground"> {
  readonly mount: string;
  readonly path: string;
  /** Reports the values that the watch hands over. */
  readonly consumer?: Consumer | undefined;
}

export function watchSecrets<Data>(session: Session, watch: Watch): AsyncGenerator<WatchEvent<Data>, void> {
  const { mount, path, values = false } = watch;
  let after = watch.after ?? "";
  return resume(
    session,
    async function* (limits) {
      const request = { mount, path, values, after };
      for await (const response of session.caller.stream(WatchService.method.watch, request, limits)) {
        after = response.revision;
        const event = eventFrom<Data>(response);
        if (values) watch.consumer?.usesEvent(mount, event);
        yield event;
      }
    },
    watch,
  );
}
