/** A folder's history, and the revert of a change. */
import { describe, expect, it } from "vitest";
import { confirm, fill, press, sees, text } from "./page.ts";
import { Site } from "./site.ts";

const site: Site = new Site(async () => {
  for (const name of ["ann", "bob"]) await site.person(name);
  for (const folder of ["dev", "test", "prod"]) {
    for (const URL of ["first", "second"]) await site.put(`shop/${folder}/db`, { URL, PORT: "1" });
  }
  for (const share of ["editor:person:ann", "prod/approver:person:bob"])
    await site.write(`sys/shares/secret/shop/${share}`, {});
});

async function beginRevert(folder: string): Promise<void> {
  await site.open(`secrets/secret/shop/${folder}/`, site.tokenOf("ann"));
  await press("History");
  await sees("update: URL");
  expect(text()).not.toContain("second");
  await press(`Revert secret/shop/${folder}/db@2`);
  await sees("nothing is saved");
}

describe("a folder's history", () => {
  it("reverts a change", async () => {
    await beginRevert("dev");
    await confirm("Revert");
    await sees("Reverted the change of 1 secret.", "revert: URL");
    expect(await site.get("shop/dev/db")).toMatchObject({ URL: "first" });
  });

  it("reverts nothing after a write under the open dialog", async () => {
    await beginRevert("test");
    await site.put("shop/test/db", { URL: "third" });
    await press("Revert");
    await sees("it has the later version 3");
    expect(await site.get("shop/test/db")).toEqual({ URL: "third" });
  });

  it("asks for an approval in a protected folder", async () => {
    await beginRevert("prod");
    await press("Revert");
    await press("Ask for approval");
    await fill({ Reason: "why" });
    await confirm("Ask");
    await sees('1 approval from "bob"', "URL");
    expect(await site.get("shop/prod/db")).toMatchObject({ URL: "second" });
  });
});
