import { describe, expect, it } from "vitest";
import {
  actions,
  address,
  commands,
  confirm,
  copied,
  facts,
  fill,
  notices,
  press,
  rows,
  sees,
  shows,
  text,
  title,
} from "./page.ts";
import { Site } from "./site.ts";
import { downloads } from "./window.ts";

const site = new Site(undefined, { initialize: false });
/** The tests follow one cluster from its initialization on. */
let shares: string[] = [];

async function give(share: string | undefined, verb = "Give my share", label = "Your key share"): Promise<void> {
  await fill({ [label]: share ?? "" });
  await press(verb);
}

async function takeShares(...names: string[]): Promise<string[]> {
  const taken = [];
  for (const name of names) taken.push(await copied(`the share of ${name}`));
  return taken;
}

/** While the node is sealed, the page cannot know whether a rekey has taken effect. */
async function sealAndUnseal(): Promise<void> {
  await site.write("sys/seal");
  await sees("are needed if they have taken effect");
  for (const key of shares.slice(0, 2)) await site.write("sys/unseal", { key });
}

describe("the ceremony room", () => {
  it("initializes a cluster, and shows the shares until they are saved", async () => {
    await site.open("secrets", null);
    await sees("This node is not initialized");
    await press("Go to the ceremony room");
    await shows(notices, ["Any 3 of the 5 custodians can act together. Up to 2 shares may be lost."]);
    await fill({ "Number of shares": "3" });
    await shows(notices, ["No share may be lost, because each one is needed."]);
    await fill({ "Shares needed": "2", "Custodian 1": " Ada", "Custodian 2": "Ben" });
    await shows(commands, ["operator init -key-shares=3 -key-threshold=2 '-custodians=Ada,Ben,Share 3'"]);
    await press("Initialize");
    await sees("Save the key shares", "2 of these 3 are needed from now on.");
    shares = await takeShares("Ada", "Ben", "Share 3");
    site.node.rootToken = await copied("the root token");
    await press("Download the share of Ben");
    expect([...downloads.keys()]).toEqual([expect.stringMatching(/-share-2\.txt$/)]);
    expect(await Promise.all(downloads.values())).toEqual([`${shares[1]}\n`]);
    expect(text()).not.toContain(shares[0]);
    await fill({ "Every share and the root token are saved": true });
    await press("Continue");
    await shows(title, "Unseal the cluster");
  });

  it("unseals it, and refuses a wrong share", async () => {
    await site.open("", null);
    await sees("0 of 2 shares given", "Invite the custodians");
    await give("not a share!");
    await sees("This is not a key share. Copy the whole line");
    await give(btoa("x".repeat(33)));
    await sees("This share is wrong.");
    await give(shares[0]?.replace(/^.{10}/, "$& "));
    await shows(rows("Custodians"), ["Ada Gave a share TIME", "B Ben Waiting", "3 Share 3 Waiting"]);
    await sees("Your share was accepted.", "1 of 2 shares given");
    expect(actions()).toEqual(["Give another share"]);
    await press("Give another share");
    await give(shares[2]);
    await shows(rows("Custodians"), ["Ada Gave a share TIME", "B Ben Not needed", "Share 3 Gave a share TIME"]);
    await sees("Not every node is open yet", "node-1 Sealed");
    const { cluster } = site.node;
    cluster.summary = {
      ...cluster.summary,
      members: cluster.summary.members.map((each) => ({ ...each, sealed: false })),
    };
    await sees("The cluster is unsealed", "node-1 Unsealed");
    expect(await site.read("sys/seal-status")).toMatchObject({ sealed: false });

    await site.write("sys/seal");
    await sees("0 of 2 shares given", "Your key share");
    expect(text()).not.toContain("The cluster is unsealed");
    for (const key of shares.slice(0, 2)) await site.write("sys/unseal", { key });
  });

  it("checks shares in a drill", async () => {
    await site.open("ceremony", null);
    await sees("A decision takes 2 of 3 custodians.");
    await press("Check a key share Custodians prove that they still have their shares. Nothing is opened.");
    await give(shares[1], "Check my share");
    await shows(notices, [
      "Your share is valid. It is recorded as checked for Ben.",
      "1 more must be checked to know that enough shares exist.",
    ]);
    expect(rows("Custodians")()).toEqual(["A Ada Never checked", "Ben Checked TIME", "3 Share 3 Never checked"]);
    await give(shares[0], "Check my share");
    await sees("Just enough shares are checked.");
    await give(shares[2], "Check my share");
    await shows(() => notices()[1], "Enough shares remain even if 1 of the checked ones is lost.");
  });

  it("generates a root token that only the starting tab can read", async () => {
    await site.open("ceremony/generate-root", null);
    await give(shares[0], "Start with my share");
    await sees("Keep this tab open.", "gets a root token");
    await press("Give another share");
    await give(shares[1]);
    const token = await copied("the root token");
    expect(await site.read("auth/token/lookup-self", { token })).toMatchObject({ policies: ["root"] });
    await press("I have saved the token");
    await shows(actions, ["Open the console"]);
  });

  it("lets an operator end a ceremony", async () => {
    await site.open("ceremony/generate-root");
    await press("Start the ceremony");
    await sees("Keep this tab open.");
    await press("Ceremonies");
    await shows(rows("Ceremonies in progress"), ["Generate a root token | 0 of 2 | TIME"]);
    await press("Return to it");
    await press("End the ceremony");
    await shows(commands, ["operator generate-root -cancel"]);
    await confirm("End the ceremony");
    await sees("The ceremony was cancelled");
    await shows(notices, []);
    expect(actions()).toEqual(["Start again"]);
  });

  it.each([
    ["is cancelled", () => site.call("delete", "sys/rekey/init")],
    ["is interrupted", sealAndUnseal],
  ])("withdraws the new shares when their rekey %s", async (_how, end) => {
    await site.open("ceremony/rekey");
    await press("Start the ceremony");
    await give(shares[0]);
    await press("Give another share");
    await give(shares[1]);
    await sees("2 of these 3 will be needed once they are confirmed.");
    await press("Download the share of Ben");
    expect([...downloads.keys()]).toEqual([expect.stringMatching(/-rekey-[0-9a-f]{8}-share-2\.txt$/)]);
    await end();
    await sees("The new shares are not valid", "Keep the old shares");
    expect(actions()).toEqual(["Continue"]);
    await press("Continue");
    await shows(title, "Replace the key shares");
  });

  it("replaces the shares once the new ones are confirmed", async () => {
    await site.open("ceremony/rekey", null);
    await sees("An operator starts this ceremony");
    await site.open("ceremony/rekey");
    await fill({ "Number of shares": "2", "Custodian 1": "Eva" });
    await press("Start the ceremony");
    await shows(facts, {
      "New shares": "2, of which 2 are needed",
      Valid: "once their custodians confirm them",
      "Shown to": "the custodian who gives the last share",
    });
    await site.open(address(), null);
    await give(shares[0]);
    await press("Give another share");
    await give(shares[1]);
    await sees("The old shares stay valid until enough new ones are confirmed.");
    const [first, second] = await takeShares("Eva", "Ben");
    await fill({ "Every share is saved": true });
    await press("Continue");
    await give(first, "Confirm my new share", "Your new key share");
    await sees("1 of 2 new shares confirmed");
    await press("Give another share");
    await give(second, "Confirm my new share", "Your new key share");
    await sees("The key shares are replaced");
    expect(await site.read("sys/seal-status")).toMatchObject({ n: 2, t: 2 });
  });

  it("says that a link leads to no ceremony", async () => {
    await site.open("ceremony/00000000-0000-4000-8000-000000000000", null);
    await sees("There is no such ceremony");
  });
});
