/** `npm run bench -- approvals`: the time of an approver's list with many pending requests. */
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { Agent, get } from "node:https";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { LocalCluster } from "@strongroom/cli";
import { inParallel } from "./in-parallel.ts";
import { machine } from "./machine.ts";
import { median } from "./median.ts";
import { benchOptions } from "./options.ts";

/** One less than an entity may have, which leaves room for the request of each round. */
const OF_AN_ENTITY = 31;
const POLICY = `path "cubbyhole/*" {
  capabilities = ["read"]
  control_group = { factor "one" { identity { group_names = ["approvers"] approvals = 1 } } }
}`;

export async function approvalsBench(args: readonly string[]): Promise<void> {
  const { requests, rounds, json, ...values } = benchOptions(args, {
    requests: [10_000, "that are pending, all for one group"],
    rounds: [20, "of the list, each after a new request"],
    "base-port": [18_960, "first of the server's ports"],
    json: ["bench/results/approvals.json", "where the figures are written"],
  });
  const directory = mkdtempSync(join(tmpdir(), "strongroom-bench-"));
  const cluster = await LocalCluster.create({ directory, temporary: true, nodes: 1, basePort: values["base-port"] });
  const call = async (path: string, token: string, body?: object) => {
    const request =
      body === undefined ? { method: "GET" as const } : { method: "POST" as const, body: JSON.stringify(body) };
    const answer = await cluster.request(0, { ...request, path, token });
    if (answer.status >= 300) throw new Error(`${path}: ${answer.status} ${answer.text}`);
    return answer.json ?? {};
  };
  try {
    await cluster.up();
    const root = cluster.rootToken;
    await call("sys/policies/acl/gated", root, { policy: POLICY });
    await call("auth/token/roles/people", root, { allowed_policies: ["gated"], allowed_entity_aliases: ["*"] });
    const logIn = async (name: string) =>
      (await call("auth/token/create/people", root, { entity_alias: name })).auth ?? {};
    const approver = await logIn("approver");
    await call("identity/group", root, { name: "approvers", member_entity_ids: [approver["entity_id"]] });
    const people = await inParallel(Math.ceil(Math.max(requests / OF_AN_ENTITY, rounds)), (i) => logIn(`person-${i}`));
    const agent = new Agent({ keepAlive: true, ca: readFileSync(cluster.caCertificateFile) });
    /** The command line's client asks to be refused at a gate, so this is a plain one. */
    const hold = async (i: number): Promise<void> => {
      const headers = { "x-vault-token": String(people[i % people.length]?.["client_token"]) };
      const [response] = await once(
        get(`${cluster.nodes[0]?.apiAddress}/v1/cubbyhole/${i}`, { agent, headers }),
        "response",
      );
      const answer = await text(response);
      if (!answer.includes('"wrap_info":{')) throw new Error(`the request is not held: ${answer}`);
    };
    await inParallel(requests, hold);
    const timesMs: number[] = [];
    for (let round = 0; round < rounds; round++) {
      // A new request outdates what the server has cached of the queue.
      await hold(round);
      const startMs = performance.now();
      const { data } = await call("sys/approvals", String(approver["client_token"]));
      timesMs.push(Math.round(performance.now() - startMs));
      if (!Array.isArray(data?.["requests"]) || data["requests"].length === 0) throw new Error("the list is empty");
    }
    agent.destroy();
    process.stdout.write(
      `first page of ${requests} requests: median ${median(timesMs)} ms, at most ${Math.max(...timesMs)} ms\n`,
    );
    mkdirSync(dirname(json), { recursive: true });
    writeFileSync(json, `${JSON.stringify({ machine, requests, timesMs }, undefined, 2)}\n`);
  } finally {
    await cluster.close();
  }
}
