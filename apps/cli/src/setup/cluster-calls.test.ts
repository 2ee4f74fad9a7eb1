import { startTestServer } from "@strongroom/api/testing";
import { kvFactory } from "@strongroom/secrets";
import { expect, it, onTestFinished } from "vitest";
import type { Connection } from "../http/connection.ts";
import { ServerApi } from "../http/server-api.ts";
import { readClusterPlan, writeClusterPlan } from "./cluster-calls.ts";

it("reads an empty plan from a cluster without one, as after the restore of an old backup", async () => {
  const server = await startTestServer(kvFactory);
  onTestFinished(() => server.close());
  const address = new URL(`http://127.0.0.1:${server.port}`);
  const connection: Partial<Connection> = { address, caCertificates: [], token: server.node.rootToken };
  const api = new ServerApi(connection as Connection);
  expect(await readClusterPlan(api)).toEqual({});
  await writeClusterPlan(api, { tls_names: ["vault.example.com"] });
  expect(await readClusterPlan(api)).toMatchObject({ tls_names: ["vault.example.com"] });
});
