/** The parts of HTTP that loading a snapshot and recovering from it need. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Timers } from "@strongroom/runtime";
import { ClientGoneError } from "./errors.ts";
import { headerValues } from "./headers.ts";
import type { Query } from "./request-target.ts";

const STALL_MS = 30_000;
const RECOVER_HEADERS = [
  ["x-vault-recover-snapshot-id", "recover_snapshot_id"],
  ["x-vault-recover-source-path", "recover_source_path"],
] as const;

const uploading = new WeakSet<Socket>();

/** Turns the headers of a recovery into parameters, so that the core and the audit see one form. */
export function addRecoverParameters(method: string, rawHeaders: readonly string[], query: Query): void {
  for (const [header, parameter] of RECOVER_HEADERS) {
    const values = headerValues(rawHeaders, header);
    // Node decodes headers as Latin-1.
    const texts = values.map((value) => Buffer.from(value, "latin1").toString());
    if (texts.length > 0) query.set(parameter, texts);
  }
  // Without an id it must not become an ordinary write.
  if (method === "RECOVER" && !query.has("recover_snapshot_id")) query.set("recover_snapshot_id", [""]);
}

/** True while the core reads an upload, which may take longer than the listener allows for other requests. */
export function isUploading(socket: Socket): boolean {
  return uploading.has(socket);
}

/** Streams a body of any length. Nothing happens until the core, which has checked the token, reads it. */
export async function* uploadOf(
  request: IncomingMessage,
  { response, timers }: { readonly response: ServerResponse | undefined; readonly timers: Timers },
): AsyncGenerator<Uint8Array> {
  const watch = () => timers.after(STALL_MS, () => request.destroy(new Error("the upload stalled")));
  response?.writeContinue();
  uploading.add(request.socket);
  let cancel = watch();
  try {
    // A refusal in the middle of the body still needs the connection for its response.
    for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      cancel();
      yield chunk;
      cancel = watch();
    }
  } catch (cause) {
    throw new ClientGoneError("the request could not be read", { cause });
  } finally {
    cancel();
    uploading.delete(request.socket);
  }
}
