import { existsSync, readdirSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { describe, expect, it } from "vitest";
import { GUIDES_OF_PAGES, guideAddress, guideOfPage, guideOfType } from "./guides.ts";

const docs = resolve(import.meta.dirname, "../../../../docs");
const IN_OTHER_SECTIONS = ["cubbyhole", "identity", "kv-v1"];

/** The site has an index for each folder, also for one without a README. */
function exists(guide: string): boolean {
  return existsSync(join(docs, `${guide}.md`).replace(/README\.md$/, ""));
}

describe("the manual has the guide", () => {
  it("of each page", () => {
    expect(Object.values(GUIDES_OF_PAGES).filter((guide) => !exists(guide))).toEqual([]);
  });

  it.each([
    ["engines", "secrets"],
    ["logins", "auth"],
  ] as const)("of each type of %s that the reference has", (section, folder) => {
    const types = readdirSync(join(docs, "reference/http", folder))
      .map((name) => basename(name, ".md"))
      .filter((type) => !IN_OTHER_SECTIONS.includes(type));
    expect(types.length).toBeGreaterThan(10);
    expect(types.map((type) => guideOfType(section, type)).filter((guide) => !exists(guide))).toEqual([]);
  });
});

it("takes the guide of the longest address that matches", () => {
  const addresses = ["audit/devices/file", "audit/devicesx", "constructor", "/"];
  expect(addresses.map((address) => guideAddress(guideOfPage(address)))).toEqual([
    "/ui/docs/guides/operate/audit.html",
    "/ui/docs/guides/operate/audit-search.html",
    "/ui/docs/guides/console/index.html",
    "/ui/docs/guides/console/index.html",
  ]);
});
