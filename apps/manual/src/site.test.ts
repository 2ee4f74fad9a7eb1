import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { deadLinks } from "./dead-links.ts";
import { isCurrent } from "./inputs.ts";
import { buildSite } from "./site.ts";

const FILES = {
  "package-lock.json": "{}",
  NOTICE: "Thanks to <b>all</b>",
  "charts/values.yaml": "a: 1",
  "docs/README.md": "# Manual\n\n[Z](start/z.md), [A](start/a.md), [engines](guides/engines/)",
  "docs/start/a.md": "# A\n\n## Twice\n\n## Twice\n\n[notice](../../NOTICE) [charts](../../charts) ![a](a.svg)",
  "docs/start/a.svg": "<svg/>",
  "docs/start/z.md":
    "# Z\n\n[there](a.md#twice-1) [no anchor](a.md#thrice) [no page](b.md) ![b](https://example.com/b.png)",
  "docs/guides/engines/kv.md":
    "# KV\n\nStore `{{ secrets }}`. More.\n\n<script>alert(1)</script>\n\n<!-- a note -->\n```console dev-server\n$ echo \\\n  a\nb\n$ cat <<'END' | wc\nx\n\nEND\nc\n```",
  "docs/guarantees.md": "# Guarantees\n\nWrites last.[^last]\n\n[^last]: survives a crash",
};

const root = mkdtempSync(join(tmpdir(), "strongroom-manual-"));
const site = join(root, "site");
const built = (address: string): string => readFileSync(join(site, address), "utf8");

function write(path: string, text: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}

beforeAll(async () => {
  for (const [path, text] of Object.entries(FILES)) write(path, text);
  symlinkSync(resolve(import.meta.dirname, "../.."), join(root, "apps"));
  await buildSite(root, site);
});
afterAll(() => rmSync(root, { recursive: true }));

describe("the site", () => {
  it("has dead links only where the pages have them", () => {
    expect(deadLinks(site)).toEqual(
      ["a.html#thrice", "b.html", "https://example.com/b.png"].map((link) => `start/z.html: ${link}`),
    );
  });

  it("lists a folder's pages in the order of the links to them, with their first sentences", () => {
    expect(built("start/index.html")).toMatch(/<h1.*"z\.html".*"a\.html"/s);
    expect(built("guides/engines/index.html")).toContain("Store <code>{{ secrets }}</code>.</li>");
  });

  it("includes linked files, and names linked folders", () => {
    expect(built("repository/NOTICE.html")).toContain("Thanks to &lt;b&gt;all");
    expect(built("start/a.html")).toContain("notice</a> charts <img");
  });

  it("shows markup as text, and tells commands from their output", () => {
    const page = built("guides/engines/kv.html");
    expect(page).toContain("&lt;script&gt;alert(1)");
    expect(page).not.toContain("a note");
    expect(page).toContain('<span class="hljs-command">echo \\\n  a</span>\n<span class="hljs-output">b</span>');
    expect(page).toContain('| wc\nx\n\nEND</span>\n<span class="hljs-output">c</span>');
  });

  it("keeps internals out of the default search, and the names of tests out of both", () => {
    expect(built("search/default.js")).not.toContain("Writes last");
    expect(built("search/internals.js")).toContain("Writes last");
    expect(built("search/internals.js")).not.toContain("survives");
  });

  it("is current until a page, a linked file or a library changes", () => {
    for (const path of ["docs/start/a.md", "NOTICE", "package-lock.json"] as const) {
      expect(isCurrent(root, site)).toBe(true);
      write(path, "changed");
      expect(isCurrent(root, site), path).toBe(false);
      write(path, FILES[path]);
    }
  });
});
