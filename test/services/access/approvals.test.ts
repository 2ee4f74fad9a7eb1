/** Approvals in a namespace of three nodes, with OpenBao's command line, ours and gRPC. */

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { StrongroomClient } from "@strongroom/client";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { peerCommand } from "../../support/peers.ts";
import { exampleOf, runScript } from "../docs/guide.ts";
import { commandAt, threeNodes } from "../three-nodes.ts";

const PATIENCE = { timeout: 50_000, interval: 200 };
const POLICY = `
path "secret/data/db" {
  capabilities = ["read", "update"]
  control_group = {
    factor "security" {
      identity {
        group_names = ["security"]
        approvals = 1
      }
    }
  }
}
path "sys/control-group/authorize" { capabilities = ["update"] }`;

type User = "ann" | "bob";

let cluster: LocalCluster;
let follower = 0;
const tokens = { ann: "", bob: "" };

const operate = (line: string) =>
  commandAt(cluster, 0, line.replace(/^(kv \w+|secrets \w+|\w+)/, "$1 -namespace=shop"));
const environmentOf = (user: User) => ({
  VAULT_ADDR: cluster.nodes[follower]?.apiAddress ?? "",
  VAULT_CACERT: cluster.caCertificateFile,
  VAULT_NAMESPACE: "shop",
  VAULT_TOKEN: tokens[user],
});
const ours = (user: User, line: string) => run(line.split(" "), { environment: environmentOf(user) });
const typed = (user: User, script: string) => runScript(script, { environment: environmentOf(user) });
const bao = async (user: User, line: string) =>
  (
    await promisify(execFile)(peerCommand("OpenBao")[0], line.split(" "), {
      env: { ...environmentOf(user), HOME: "/nonexistent" },
    })
  ).stdout;

threeNodes(async (up) => {
  cluster = up;
  follower = ((await up.leader()) + 1) % 3;
  // The cluster's version rises shortly after the last node has joined.
  await vi.waitFor(() => commandAt(up, 0, "namespace create shop"), PATIENCE);
  const write = {
    method: "POST",
    path: "shop/sys/policies/acl/people",
    body: JSON.stringify({ policy: POLICY }),
  } as const;
  await vi.waitFor(async () => expect((await up.request(0, write)).status).toBe(204), PATIENCE);
  await operate("secrets enable -path=secret kv-v2");
  await operate("kv put secret/db password=first");
  await operate("write auth/token/roles/people allowed_policies=people allowed_entity_aliases=*");
  const logIn = async (user: User): Promise<string> => {
    const { auth } = JSON.parse(await operate(`write -format=json auth/token/create/people entity_alias=${user}`));
    tokens[user] = auth.client_token;
    return auth.entity_id;
  };
  await logIn("ann");
  const security = await operate(
    `write -field=id identity/group name=security member_entity_ids=${await logIn("bob")}`,
  );
  await operate(`write identity/group name=prod policies=prod approver_group_ids=${security} max_access_ttl=2h`);
});

/** Resolves with the ID of the next request that waits for Bob. */
async function nextRequest(): Promise<string> {
  const pending = async () => JSON.parse((await ours("bob", "approvals list -format=json")).out).data.requests;
  await expect.poll(pending, PATIENCE).toHaveLength(1);
  return (await pending())[0].id;
}

describe("a gate", () => {
  it("works with OpenBao's command line on a follower, across a change of leader", async () => {
    const held = await bao("ann", "kv get -format=json -header=Strongroom-Reason=incident secret/db");
    const { token, accessor } = JSON.parse(held).wrap_info;
    await expect(bao("ann", `unwrap ${token}`)).rejects.toThrow("still needs 1 approval");
    const leader = await cluster.leader();
    await commandAt(cluster, leader, "operator step-down");
    await expect.poll(() => cluster.leader(), PATIENCE).not.toBe(leader);
    const { data } = JSON.parse(await bao("bob", `write -format=json sys/control-group/request accessor=${accessor}`));
    expect(data).toMatchObject({ approved: false, request_path: "secret/data/db", reason: "incident" });
    expect(await bao("bob", `write -field=approved sys/control-group/authorize accessor=${accessor}`)).toBe("true");
    expect(JSON.parse(await bao("ann", `unwrap -format=json ${token}`)).data.data).toEqual({ password: "first" });
    await expect(bao("ann", `unwrap ${token}`)).rejects.toThrow("not valid");
  });

  it("belongs to a namespace, in which commands for the whole cluster say to leave it", async () => {
    expect((await ours("ann", "operator raft list-peers")).err).toContain("unset VAULT_NAMESPACE");
    expect(await commandAt(cluster, follower, "operator raft list-peers")).toMatch(/node-0.*node-1.*node-2/s);
  });

  it("makes a command say who must approve, and wait", async () => {
    const refused = await ours("ann", "kv get secret/db");
    expect(refused).toMatchObject({
      code: 2,
      err: expect.stringMatching(/1 approval from the group "security".*-approval-reason/s),
    });
    const waiting = ours("ann", "kv get -field=password -approval-reason=Störung -approval-wait secret/db");
    const id = await nextRequest();
    expect((await ours("bob", "approvals watch -count=1")).out).toContain("Read secret/db");
    expect((await ours("bob", `approvals approve ${id}`)).out).toMatch(
      /State +approved.*Reason +Störung.*Approved by +bob/s,
    );
    expect(await waiting).toMatchObject({ code: 0, out: expect.stringContaining("first") });
  });

  it("is passed with the commands of the guide", async () => {
    const [ask = "", list = "", approve = ""] = exampleOf("access/approvals.md", { "prod/db": "db" }).split("\n");
    const waiting = typed("ann", ask);
    const id = await nextRequest();
    expect(await typed("bob", list)).toContain("incident 4711");
    await typed("bob", approve.replace("ID", id));
    expect(await waiting).toMatch(/password +first/);
  });

  it("shows a write without its value, and its approval applies it", async () => {
    const held = await ours("ann", "kv put -approval-reason=rotation secret/db password=second");
    const id = await nextRequest();
    expect(held).toMatchObject({ code: 3, err: expect.stringContaining(`approvals show ${id}`) });
    expect((await ours("bob", "approvals list")).out).toContain("writes password");
    const { out } = await ours("bob", `approvals show ${id}`);
    expect(out).toMatch(/password +written/);
    expect(out).not.toMatch(/first|second/);
    expect((await ours("bob", `approvals show -values ${id}`)).err).toContain("may read the object");
    expect((await ours("bob", `approvals approve -change-id=0 ${id}`)).err).toContain("has changed since you saw");
    await ours("bob", `approvals approve -change-id=${/-change-id=(\w+)/.exec(out)?.[1]} ${id}`);
    expect(await operate("kv get -field=password secret/db")).toBe("second");
  });

  it("fails a held write of OpenBao's command line, whose approval applies it", async () => {
    const { stderr } = await bao("ann", "kv put secret/db password=third").catch((error) => error);
    const id = await nextRequest();
    expect(stderr).toContain(`the ID ${id}. The last approval applies it.`);
    await ours("bob", `approvals approve ${id}`);
    expect(await operate("kv get -field=password secret/db")).toBe("third");
    await bao("ann", `write sys/approvals/run accessor=${id}`);
  });

  it("tells the writer of a batch to ask for the secret alone", async () => {
    const input = JSON.stringify({ writes: { "secret/data/db": { data: {} } } });
    const args = ["write", "-approval-reason=cleanup", "sys/batch-write", "-"];
    expect((await run(args, { environment: environmentOf("ann"), input })).err).toContain("Write that secret alone");
  });

  it("refuses a client of gRPC", async () => {
    const addresses = cluster.nodes.map(({ grpcAddress }) => grpcAddress);
    const options = { addresses, caCertFile: cluster.caCertificateFile, token: tokens.ann, deadlineMs: 60_000 };
    const client = await StrongroomClient.connect({ ...options, namespace: "shop" });
    onTestFinished(() => client.close());
    const refusal = { code: "permission_denied", subcode: "approval_required" };
    await expect(client.kv("secret").get("db")).rejects.toMatchObject(refusal);
    await expect(client.logical.read("secret/data/db")).rejects.toMatchObject(refusal);
  });
});

describe("access request", () => {
  it("reports a refusal, and a membership", async () => {
    const first = ours("ann", "access request prod -for=2h -reason=incident -wait");
    await ours("bob", `approvals refuse -reason=later ${await nextRequest()}`);
    expect(await first).toMatchObject({ code: 2, err: expect.stringMatching(/was refused by .*later/) });
    const second = typed("ann", exampleOf("access/approvals.md", { "prod-admins": "prod" }, 1));
    await ours("bob", `approvals approve ${await nextRequest()}`);
    expect(await second).toContain("member of prod for 2h");
    expect(JSON.parse((await ours("ann", "token lookup -format=json")).out).data.identity_policies).toEqual(["prod"]);
  });
});
