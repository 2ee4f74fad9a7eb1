import { freePort, serve } from "@strongroom/network/testing";
import { bodyOf, TestNode } from "@strongroom/system/testing";
import { expect, it, onTestFinished } from "vitest";
import { kubernetesFactory } from "./backend.ts";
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

it("leaves no lease to revoke if the first request did not reach the cluster", async () => {
  const node = new TestNode([kubernetesFactory]);
  await node.initialize();
  onTestFinished(() => node.core.close());
  const write = (path: string, body: Record<string, unknown> = {}) => node.call("update", path, { body });
  await write("sys/mounts/k", { type: "kubernetes" });
  const kubernetes_host = `http://127.0.0.1:${await freePort()}`;
  await write("k/config", { kubernetes_host, service_account_jwt: "jwt", disable_local_ca_jwt: true });
  await write("k/roles/app", { allowed_kubernetes_namespaces: "app", kubernetes_role_name: "reader" });
  await expect(write("k/creds/app")).rejects.toThrow("the server refuses connections");
  const listed = bodyOf(await node.call("list", "sys/leases/lookup/k/creds/app")) as { keys?: string[] } | undefined;
  expect(listed?.keys ?? []).toEqual([]);
});
