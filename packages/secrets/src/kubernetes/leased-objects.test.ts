import { serve } from "@strongroom/network/testing";
import { expect, it } from "vitest";
import { deleteObjects } from "./leased-objects.ts";

// A revocation goes on to the mount's former clusters until one has the objects.
it.each([
  [200, true],
  [404, false],
  [409, false],
])("tells by the status %i of a deletion whether the cluster had the lease's objects", async (status, isFound) => {
  const { url } = await serve((_request, response) => response.writeHead(status).end("{}"));
  const objects = { namespace: "app", name: "lease", kinds: ["ServiceAccount"], owner: "owner" } as const;
  const server = { host: url, caCert: "", token: "" };
  const { signal } = new AbortController();
  expect(await deleteObjects(server, { objects, uids: { ServiceAccount: "uid" } }, signal)).toBe(isFound);
});
