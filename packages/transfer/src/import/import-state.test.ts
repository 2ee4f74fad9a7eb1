import { describe, expect, it } from "vitest";
import type { PacedApi } from "../paced-api.ts";
import { openMove } from "./import-state.ts";
import { ImportRecord } from "./record.ts";

const GIVEN = "https://vault:8200";
const NODES = ["a:8201", "b:8201", "c:8201"];

/** `announced` has the API address that `sys/ha-status` shows for each host. Without it, the token may not read that. */
async function addressesOf(
  nodes: readonly string[],
  announced?: Record<string, string>,
  record = new ImportRecord(undefined, ""),
): Promise<readonly string[]> {
  const listed = Object.entries(announced ?? {}).map(([host, api_address]) => ({
    api_address,
    cluster_address: `https://${host}:8201`,
  }));
  const json = announced ? { data: { nodes: listed } } : { errors: ["permission denied"] };
  const source = { address: `${GIVEN}/`, namespace: "", call: async () => ({ json }) } as unknown as PacedApi;
  let sent = "";
  const root = {
    call: async ({ body }: { body: string }) => {
      sent = body;
      return {};
    },
  } as unknown as PacedApi;
  await openMove(root, { source, target: source, clusterId: "old", record }, { nodes, voters: nodes });
  return JSON.parse(sent).addresses;
}

describe("the addresses that the cut-over asks", () => {
  const [a, b, c] = NODES.map((node) => `https://${node}`);

  it("are only the given one for a single node", async () => {
    expect(await addressesOf(["a:8201"], { a: "https://a:8200" })).toEqual([GIVEN]);
  });

  it("include the cluster address of a node that was down during the import", async () => {
    const announced = { a: "https://a:8200", b: "https://b:8200" };
    expect(await addressesOf(NODES, announced)).toEqual([GIVEN, announced.a, announced.b, c]);
  });

  it("keep the address of a node that was sealed since an earlier import", async () => {
    const record = new ImportRecord(undefined, "");
    const announced = { a: "https://a:8200", b: "https://b:8200" };
    await addressesOf(NODES, { ...announced, c: "https://c:8200" }, record);
    expect(await addressesOf(NODES, announced, record)).toEqual([GIVEN, announced.a, announced.b, "https://c:8200"]);
  });

  it("include each node if the token may not list them, or if all announce one load balancer", async () => {
    expect(await addressesOf(NODES)).toEqual([GIVEN, a, b, c]);
    expect(await addressesOf(NODES, { a: GIVEN, b: GIVEN, c: GIVEN })).toEqual([GIVEN, a, b, c]);
  });
});
