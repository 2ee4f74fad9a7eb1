import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { VAULTS } from "../../support/peers.ts";
import { DECLARED } from "./declared.ts";
import { describeFinding } from "./finding.ts";
import { gapsBetween } from "./gap.ts";
import { Comparison } from "./run.ts";
import { startServers } from "./servers.ts";
import type { Outcome } from "./side.ts";

/** In the first, a token has two policies that grant a list only here, and only together. */
const SEEDS = [198_498_870, 1, 2, 3];

describe("the same random steps at Vault and at Strongroom", () => {
  it("show only declared differences", { timeout: SERVICE_START_MS }, async () => {
    const servers = await startServers(VAULTS[0]);
    onTestFinished(() => servers.close());
    const comparison = await Comparison.open(servers);
    for (const seed of SEEDS) await comparison.run(seed);
    comparison.close();
    expect(comparison.undeclared.map(describeFinding)).toEqual([]);
    expect([...comparison.taken].filter(([, { admitted }]) => admitted === 0)).toEqual([]);
    expect(comparison.declared.size).toBeGreaterThan(0);
  });
});

describe("a declared difference", () => {
  it("has its sentence in the manual", () => {
    const textOf = (page: string): string =>
      readFileSync(join(import.meta.dirname, "../../../docs/guides", page), "utf8").replace(/\s+/g, " ");
    const missing = DECLARED.filter(({ manual: [page, words] }) => !textOf(page).includes(words));
    expect(missing.map(({ name }) => name)).toEqual([]);
  });
});

describe("gapsBetween", () => {
  const admitted = (facts: Outcome["facts"]): Outcome => ({
    answer: "admitted",
    status: 200,
    error: "",
    facts,
    bound: {},
  });
  const denied: Outcome = { ...admitted({}), answer: "refused", status: 403 };

  it.each<[string, Outcome, Outcome, string | undefined]>([
    ["a request that only Vault denies", denied, admitted({}), "wider"],
    ["a denial that is a 404 here", denied, { ...denied, answer: "absent", status: 404 }, "wider"],
    ["a request that only Strongroom denies", admitted({}), denied, "narrower"],
    ["another policy", admitted({ policies: ["a", "b"] }), admitted({ policies: ["c"] }), "wider"],
    ["a missing policy", admitted({ policies: ["a"] }), admitted({ policies: null }), "narrower"],
    ["a lifetime without an end", admitted({ ttlSeconds: 1200 }), admitted({ ttlSeconds: 0 }), "wider"],
    ["a lifetime that is seconds shorter", admitted({ ttlSeconds: 1200 }), admitted({ ttlSeconds: 1198 }), undefined],
  ])("judges %s", (_, vault, ours, direction) => {
    expect(gapsBetween({ vault, ours })[0]?.direction).toBe(direction);
  });
});
