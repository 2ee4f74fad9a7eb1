/** A proposer browses, edits and promotes, and no page shows a value of its folder. */
import { describe, expect, it } from "vitest";
import { address, confirm, fill, press, sees, text } from "./page.ts";
import { Site } from "./site.ts";

const site: Site = new Site(async () => {
  for (const name of ["pia", "bob", "new"]) await site.person(name);
  for (const name of ["edited", "promoted"]) await site.put(`shop/prod/${name}`, { PASSWORD: "live-1", OWN: "live-2" });
  await site.put("shop/staging/promoted", { PASSWORD: "test", POOL: "20" });
  for (const share of ["proposer:person:pia", "staging/viewer:person:pia", "prod/approver:person:bob"])
    await site.write(`sys/shares/secret/shop/${share}`, {});
});

const open = (page: string) => site.open(`secrets/secret/shop/${page}`, site.tokenOf("pia"));

async function saveWithApproval(): Promise<void> {
  for (const name of ["Review changes", "Save", "Ask for approval"]) await press(name);
  await fill({ Reason: "why" });
  await confirm("Ask");
  await sees('1 approval from "bob"', "PASSWORD");
  expect(text()).not.toContain("live-");
  const body = { accessor: address().split("/").at(-1) };
  await site.callAs("bob", "update", "sys/control-group/authorize", { body });
  await site.callAs("pia", "update", "sys/approvals/run", { body }).catch(() => {});
}

describe("a proposer", () => {
  it("is named in the dialog that shares a folder", async () => {
    await site.open("secrets/secret/shop/staging/");
    await press("Share");
    await fill({ Name: "new", Role: "Proposer: sees no value, and asks" });
    await press("Share");
    await sees("Shared with new as proposer.", "A proposer needs an approver");
  });

  it("finds the keys of a secret, and asks to change one", async () => {
    await open("prod/");
    await press("edited");
    await sees("The keys are PASSWORD, OWN.");
    await press("Change keys");
    await fill({ "Key 1": "PASSWORD" });
    await fill({ "Value of PASSWORD": "next" });
    await saveWithApproval();
    expect(await site.get("shop/prod/edited")).toEqual({ PASSWORD: "next", OWN: "live-2" });
  });

  it("promotes keys that it cannot compare, and the others stay", async () => {
    await open("?view=compare");
    await fill({ "Promote from": "staging/", To: "prod/" });
    await fill({ "Replace PASSWORD in promoted": true, "Add POOL in promoted": true });
    await saveWithApproval();
    expect(await site.get("shop/prod/promoted")).toEqual({ PASSWORD: "test", OWN: "live-2", POOL: "20" });
  });
});
