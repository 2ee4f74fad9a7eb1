import { existsSync, globSync, readdirSync, readFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { describe, expect, it } from "vitest";
import { GUIDES_OF_PAGES, guideAddress, guideOfPage, guideOfType } from "./guides.ts";

const sources = resolve(import.meta.dirname, "..");
const docs = resolve(sources, "../../../docs");
const IN_OTHER_SECTIONS = ["cubbyhole", "identity", "kv-v1"];

/** The site has an index for each folder, also for one without a README. */
function exists(guide: string): boolean {
  const [page = "", anchor] = guide.split("#");
  const file = join(docs, `${page}.md`);
  if (anchor === undefined) return existsSync(page.endsWith("/README") ? join(file, "..") : file);
  const headings = [...readFileSync(file, "utf8").matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) => heading);
  return headings.some(
    (heading) =>
      heading
        .toLowerCase()
        .replaceAll(/[^\w -]/g, "")
        .replaceAll(" ", "-") === anchor,
  );
}

describe("the manual has the guide", () => {
  it("of each page, and each one that a link names", () => {
    const named = globSync(join(sources, "**/*.tsx")).flatMap((file) =>
      [...readFileSync(file, "utf8").matchAll(/<GuideLink\s+page="([^"]+)"/g)].map(([, page = ""]) => page),
    );
    expect([...Object.values(GUIDES_OF_PAGES), ...named].filter((guide) => !exists(guide))).toEqual([]);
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
