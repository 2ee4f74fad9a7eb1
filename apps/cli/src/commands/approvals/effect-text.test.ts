import type { SecretsEffect } from "@strongroom/workflows/responses";
import { expect, it } from "vitest";
import { effectLine } from "./effect-text.ts";

function effectOf(kinds: Readonly<Record<string, "added" | "removed">>): SecretsEffect {
  const secrets = Object.entries(kinds).map(([name, kind]) => ({ name, kind, keys: null, more_keys: 0 }));
  return { title: "", secrets, more_secrets: 0, notes: [], has_values: false };
}

it("leaves out the title's folder only if it has all secrets", () => {
  const removal = { "secret/shop/env": "removed" } as const;
  expect(effectLine(effectOf(removal), "secret/shop/")).toBe("env: removed");
  expect(effectLine(effectOf({ "secret/store/env": "added", ...removal }), "secret/shop/")).toBe(
    "secret/store/env: added; secret/shop/env: removed",
  );
});
