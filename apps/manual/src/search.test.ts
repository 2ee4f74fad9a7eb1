/** Searches the real manual. The ranking was tuned with these questions, so they guard it and do not measure it. */
import { resolve } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { SearchIndex } from "./browser/search-index.ts";
import { render } from "./markdown.ts";
import { outline } from "./outline.ts";
import { entriesIn } from "./search-scripts.ts";
import { readSources } from "./sources.ts";

const index = new SearchIndex();
const find = (query: string) => index.find(query, false).map(({ entry }) => entry.id);

beforeAll(async () => {
  const pages = outline(readSources(resolve(import.meta.dirname, "../../..")));
  const contents = [...pages.values()].map((page) => render(page, pages));
  await index.add(entriesIn("default", contents), false);
}, 120_000);

describe("the search", () => {
  it.each([
    ["Our root token is lost. What now?", "guides/operate/ceremonies.html"],
    ["How do I roll back to the previous value of a secret?", "guides/engines/kv.html"],
    ["We pushed an API key to a public repo", "guides/operate/secret-leaked.html"],
    ["The disk is full and the node won't start", "guides/operate/repair.html"],
    ["How do I get notified when a secret changes?", "guides/clients/watch.html"],
    ["how do I rotate without downtme", "guides/clients/rotation.html"],
    ["How do I promote a secret to production?", "guides/engines/promote.html"],
    ["copy a value from staging to prod", "guides/engines/promote.html"],
    ["What is a lease?", "start/concepts.html"],
    ["Fetch database credentials in Go", "guides/clients/go.html"],
    ["How do I back up?", "guides/operate/backups.html"],
    ["How does a pod sign in?", "guides/logins/kubernetes.html"],
    ["k8s", "guides/kubernetes/"],
    ["Which ports must the firewall allow?", "reference/operations.html"],
    ["2FA", "guides/access/identity.html"],
    ["Terraf", "guides/clients/terraform.html"],
    ["kv put", "reference/commands.html#kv-put"],
    ["-on-change", "guides/clients/"],
  ])("answers %j with %s", (query, page) => {
    expect(find(query)[0]).toContain(page);
  });

  it.each([
    ["two of three nodes are down", "guides/operate/repair.html"],
    ["we lost quorum", "guides/operate/repair.html#lost-quorum"],
    ["How do I replace a node?", "guides/operate/repair.html#replace-a-node"],
    ["load environment variables", "guides/clients/cli.html"],
    ["rotate postgres password automatically", "guides/engines/database.html"],
  ])("opens a section only if its heading answers %j", (query, id) => {
    expect(find(query).slice(0, 5)).toContain(id);
  });

  it("finds a field by its name and by its parts, and shows each page once", () => {
    expect(find("cas_required").join()).toContain("reference/http/secrets/kv.html#");
    expect(find("max stale ms").slice(0, 30).join()).toContain("reference/libraries/node.html#");
    const pages = find("lease").map((id) => id.split("#")[0]);
    expect(pages).toEqual([...new Set(pages)]);
  });

  it("finds nothing for no words, or for words that no page has", () => {
    expect([find(""), find("?"), find("qqqqzzzz")]).toEqual([[], [], []]);
  });
});
