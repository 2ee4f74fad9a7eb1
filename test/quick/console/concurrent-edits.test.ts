/** Another client changes an object while a page edits it, or while the edit waits for an approval. */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { address, commands, confirm, fill, pick, press, sees, shows, title } from "./page.ts";
import { Site } from "./site.ts";
import { window } from "./window.ts";

const site: Site = new Site(async () => {
  await site.write("sys/mounts/old", { type: "kv" });
  await site.policy("approve", { "sys/control-group/authorize": "update" });
  const { id } = await site.person("bob", ["approve"]);
  await site.write("identity/group", { name: "security", member_entity_ids: [id] });
});

/** Runs `change` just before the page's next request to such a URL. */
function overtake(url: RegExp, change: () => Promise<void>): void {
  const { fetch } = globalThis;
  const spy = vi.spyOn(globalThis, "fetch").mockImplementation(async (target, options) => {
    if (typeof target === "string" && url.test(target)) {
      spy.mockRestore();
      await change();
    }
    return fetch(target, options);
  });
  onTestFinished(() => spy.mockRestore());
}

describe("the page of a secret", () => {
  it.each(["secret", "old"])("loses no concurrent edit in %s/, and replaces no secret unasked", async (mount) => {
    const write = (data: object) => (mount === "old" ? site.write("old/shared", data) : site.put("shared", data));
    const read = () => (mount === "old" ? site.read("old/shared") : site.get("shared"));
    await write({ mine: "1", theirs: "1" });
    await site.open(`secrets/${mount}/shared`);
    await press("Edit");
    await fill({ "Value of mine": "2" });
    await write({ mine: "x", theirs: "2" });
    await press("Review changes");
    await press("Save");
    await sees("another client changed this secret during your edit (mine, theirs)");
    await confirm("Save anyway");
    expect(await read()).toEqual({ mine: "2", theirs: "2" });

    await press(mount);
    await press("Create secret");
    await fill({ Name: "shared", "Key 1": "mine", "Value of mine": "3" });
    await press("Review changes");
    await press("Save");
    await sees("already exists");
    expect(await read()).toEqual({ mine: "2", theirs: "2" });
    await press("Back");
    await fill({ Name: "fresh/one" });
    await press("Review changes");
    await confirm("Save");
    await shows(commands, [`kv get ${mount}/fresh/one`]);
  });

  it("deletes no other version than the dialog names, also if one arrives just before the request", async () => {
    await site.put("raced", { n: "1" });
    await site.open("secrets/secret/raced");
    await press("Delete");
    await shows(title, "Delete version 1 of secret/raced?");
    overtake(/\/v1\/secret\/data\/raced\?version=1$/, () => site.put("raced", { n: "2" }));
    await press("Delete");
    await sees("Nothing was deleted");
    await expect.poll(() => window.document.querySelector("main")?.textContent).toContain("Version 2");
    expect(title()).toBe("Delete version 1 of secret/raced?");
    expect(await site.get("raced")).toEqual({ n: "2" });
  });
});

describe("an approval", () => {
  const gatedUpdate = (path: string) => `path "${path}" {
    capabilities = ["read", "update"]
    control_group = { factor "security" {
      controlled_capabilities = ["update"]
      identity { group_names = ["security"] approvals = 1 }
    } }
  }\n`;

  /** Asks for the approval, which comes after the other client's change and so ends the request. */
  async function approveAfter(path: string, change: object): Promise<void> {
    await press("Ask for approval");
    await fill({ Reason: "a change" });
    await confirm("Ask");
    await sees("pending");
    await site.write(path, change);
    // The page's own look at the request may have ended it already.
    await site
      .callAs("bob", "update", "sys/control-group/authorize", { body: { accessor: address().split("/").at(-1) } })
      .catch((error) => expect(error.message).toContain("was changed after this request was made"));
  }

  it("holds a policy's edit, which then undoes no later change", async () => {
    const path = "sys/policies/acl/shop";
    await site.policy("shop", { "secret/data/pay": "read" });
    await site.policy("author", gatedUpdate(path));
    await site.open("access/policies/shop", (await site.person("eve", ["author"])).token);
    await fill({ "Policy text": 'path "secret/data/*" { capabilities = ["read"] }' });
    await press("Review changes");
    await shows(commands, ["policy write -cas=1 shop -"]);
    await press("Save");
    await approveAfter(path, { policy: "# The shop no longer pays." });
    await sees("was changed after this request was made");
    expect(await site.read(path)).toMatchObject({ policy: "# The shop no longer pays." });
  });

  it("holds a group's edit, which then restores no member who was removed meanwhile", async () => {
    const path = "identity/group/name/guests";
    const { id } = await site.write<{ id: string }>(path, { member_entity_ids: [(await site.person("ann")).id] });
    await site.policy(
      "host",
      `${gatedUpdate(`identity/group/id/${id}`)}path "identity/+/id" { capabilities = ["list"] }`,
    );
    await site.open(`people/groups/${id}`, (await site.person("ivy", ["host"])).token);
    await press("Add members");
    await pick("People", "ivy");
    await press("Add");
    await approveAfter(path, { member_entity_ids: [site.id("bob")] });
    await sees("the request needs new approvals");
    expect(await site.read(path)).toMatchObject({ member_entity_ids: [site.id("bob")] });
  });
});
