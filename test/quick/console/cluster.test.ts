import { describe, expect, it, onTestFinished, vi } from "vitest";
import { actions, commands, confirm, facts, fill, notices, press, rows, sees, shows, text } from "./page.ts";
import { Site } from "./site.ts";

const site: Site = new Site(async () => {
  const { cluster } = site.node;
  const members = cluster.summary.members.flatMap((leader) => {
    const follower = (nodeId: number) => ({ ...leader, nodeId, name: `node-${nodeId}`, leader: false });
    return [leader, { ...follower(2), match: 6 }, { ...follower(3), online: false }, { ...follower(4), voter: false }];
  });
  cluster.summary = { ...cluster.summary, members };
});

describe("the page of the cluster", () => {
  it("shows each node, and what expires", async () => {
    await site.tokenWith({ "secret/data/a": "read" }, { display_name: "ci", ttl: "200h", no_parent: true });
    await site.open("cluster");
    await sees("Cluster Guide live", "3 of 4 serving", "a majority is 2 of 3 voters", "No backup is scheduled");
    expect(facts()).toMatchObject({ Leader: "node-1", "May still fail": "0 nodes" });
    await sees(
      "node-1 127.0.0.1:8200 leader unsealed Lag 0 entries",
      "follower unsealed Lag 1 entry",
      "follower offline",
      "non-voter unsealed",
    );
    await expect.poll(rows("Expiring items")).toContainEqual(expect.stringContaining("root"));
  });

  it.each([
    [
      "node-2",
      "Make it the leader",
      "transfer-leader",
      "transfer node-2",
      "2 of 3 voters are online, and one more failure stops the cluster.",
    ],
    [
      "node-2",
      "Make it a non-voter",
      "demote",
      "demote node-2",
      "1 of 2 voters are online. That is no majority, so the cluster would stop.",
    ],
    [
      "node-4",
      "Make it a voter",
      "promote",
      "promote node-4",
      "3 of 4 voters are online, and one more failure stops the cluster.",
    ],
    [
      "node-3",
      "Remove it",
      "remove-peer",
      "remove-peer node-3",
      "2 of 2 voters are online, and one more failure stops the cluster.",
    ],
  ])("says what an action leaves, and sends it: %s, %s", async (node, verb, command, call, consequence) => {
    await site.open("cluster");
    await press(`Actions on ${node}`);
    const offered = {
      "node-2": ["Make it the leader…", "Make it a non-voter…", "Remove it…"],
      "node-3": ["Make it a non-voter…", "Remove it…"],
      "node-4": ["Make it a voter…", "Remove it…"],
    };
    await shows(actions, Reflect.get(offered, node));
    await press(`${verb}…`);
    await shows(notices, [`Afterwards ${consequence}`]);
    expect(commands()).toEqual([`operator raft ${command} ${node}`]);
    if (command === "remove-peer") await fill({ [`Type ${node} to confirm`]: node });
    await confirm(verb);
    expect(site.node.cluster.calls.at(-1)).toBe(call);
  });

  it("no longer reports a state once the conditions cannot be read", async () => {
    const { cluster } = site.node;
    const { summary } = cluster;
    cluster.summary = { ...summary, members: summary.members.slice(0, 1) };
    onTestFinished(() => void Object.assign(cluster, { summary }));
    await site.open("cluster");
    await shows(() => facts()["State"], expect.stringMatching(/Healthy|Degraded|Failing/));
    const { fetch } = globalThis;
    const network = vi.spyOn(globalThis, "fetch");
    onTestFinished(() => network.mockRestore());
    network.mockImplementation((url, options) =>
      url === "/v1/sys/conditions" ? Promise.reject(new Error("offline")) : fetch(url, options),
    );
    await shows(() => facts()["State"], "Unknown");
  });

  it("shows no node while its own does not answer", async () => {
    await site.open("cluster");
    await sees("leader unsealed");
    const network = vi.spyOn(globalThis, "fetch").mockRejectedValue(new Error("offline"));
    onTestFinished(() => network.mockRestore());
    await sees("The state of the cluster is not known");
    expect(text()).not.toContain("unsealed");
  });

  it("leads from a sealed member to the page that unseals it", async () => {
    const { cluster } = site.node;
    const { summary } = cluster;
    cluster.summary = { ...summary, members: summary.members.map((each) => ({ ...each, sealed: each.nodeId === 2 })) };
    onTestFinished(() => void Object.assign(cluster, { summary }));
    await site.open("cluster");
    await press("Unseal in the browser");
    await sees("Your share helps to open the others.");
  });

  it("says what the search for expiring items has left out", async () => {
    const { process } = site.node.dependencies;
    process.listenerCertificates = async () => [{ member: "node-3", certificates: undefined }];
    onTestFinished(() => void delete process.listenerCertificates);
    await site.open("cluster");
    await sees("The member node-3 has not reported its certificates.");
  });

  it("offers a token that may only look no action", async () => {
    await site.open("cluster", await site.tokenWith({ "sys/overview": "read" }));
    await sees("node-4");
    expect(actions().filter((name) => name.startsWith("Actions"))).toEqual([]);
  });
});
