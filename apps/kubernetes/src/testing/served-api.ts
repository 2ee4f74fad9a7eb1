/** Serves a `MemoryApi` over HTTP, for the programs that find their API server themselves. */
import { writeFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import type { ApiCall } from "@strongroom/cloud/kubernetes";
import { serve, temporaryDirectory } from "@strongroom/network/testing";
import type { AccessOptions } from "../cluster/access.ts";
import { statusOf } from "../cluster/errors.ts";
import type { MemoryApi } from "./memory-api.ts";

/** Runs until the test ends. The context of the kubeconfig has the namespace `strongroom`. */
export async function serveApi(api: MemoryApi): Promise<AccessOptions> {
  const { url } = await serve((request, response) => {
    answer(api, request, response).catch((error: unknown) => {
      if (!response.headersSent) response.writeHead(statusOf(error) ?? 500).end('{"message":"refused"}');
    });
  });
  const kubeconfig = join(temporaryDirectory(), "config");
  const contexts = [{ name: "test", context: { cluster: "test", namespace: "strongroom" } }];
  writeFileSync(kubeconfig, JSON.stringify({ contexts, clusters: [{ name: "test", cluster: { server: url } }] }));
  return { kubeconfig, context: "test", environment: {} };
}

async function answer(api: MemoryApi, request: IncomingMessage, response: ServerResponse): Promise<void> {
  const { pathname, searchParams } = new URL(request.url ?? "", "http://localhost");
  const path = pathname.split("/").slice(1);
  const query = Object.fromEntries([...searchParams].filter(([, value]) => value !== ""));
  const { watch, resourceVersion = "", labelSelector } = query;
  if (watch === undefined) {
    const body = JSON.parse((await text(request)) || "{}") as object;
    response.end(JSON.stringify(await api.call({ method: request.method as ApiCall["method"], path, query, body })));
    return;
  }
  const closed = new AbortController();
  response.on("close", () => closed.abort()).flushHeaders();
  const resource = { apiVersion: "", kind: "", plural: path.at(-1) ?? "" };
  const namespace = path.at(-3) === "namespaces" ? path.at(-2) : undefined;
  for await (const event of api.watch(resource, { namespace, labelSelector, resourceVersion }, closed.signal)) {
    response.write(`${JSON.stringify(event)}\n`);
  }
}
