/** The device `http`: lines in the bodies of POST requests. Anything but a 2xx response is sent again. */
import { finished } from "node:stream/promises";
import { isLinkLocal } from "@strongroom/network";
import { HttpClient } from "@strongroom/network/http";
import { DeviceFailedError } from "../errors.ts";
import type { AuditDevice } from "./device.ts";
import type { DeviceTarget } from "./options.ts";

const TIMEOUT_MS = 10_000;
/** A large batch on a slow link gets more time: a second for each 100 kB. */
const BYTES_PER_MS = 100;

export function httpDevice(target: Extract<DeviceTarget, { readonly type: "http" }>): AuditDevice {
  const headers = { ...target.headers, "Content-Type": "application/x-ndjson" };
  const client = new HttpClient({ forbids: isLinkLocal });
  return {
    maxLineBytes: Number.POSITIVE_INFINITY,
    settleMs: 0,
    async write(lines, stop) {
      const body = Buffer.concat(lines);
      const signal = AbortSignal.any([stop, AbortSignal.timeout(TIMEOUT_MS + Math.floor(body.length / BYTES_PER_MS))]);
      const response = await client.open({ method: "POST", url: target.uri, headers, body, signal });
      await finished(response.resume());
      const { statusCode = 0 } = response;
      if (statusCode < 200 || statusCode >= 300)
        throw new DeviceFailedError(`the server responded with status ${statusCode}`);
    },
    reopen: () => client.close(),
    close: async () => client.close(),
  };
}
