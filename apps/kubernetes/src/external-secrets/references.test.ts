import { describe, expect, it } from "vitest";
import type { Metadata } from "../cluster/objects.ts";
import { MemoryApi, objectOf, tokenOf } from "../testing/memory-api.ts";
import { References } from "./references.ts";
import { STATE_LABEL } from "./saved-state.ts";

const secretOf = (metadata: Partial<Metadata> & Pick<Metadata, "name">, value: string) =>
  objectOf("Secret", { namespace: "shop", ...metadata }, { data: { token: btoa(value) } });

const references = new References(
  new MemoryApi([
    secretOf({ name: "login", namespace: "bank" }, "of the bank"),
    secretOf({ name: "login" }, "of the shop"),
    secretOf({ name: "state", labels: { [STATE_LABEL]: "true" } }, "the tokens of all stores"),
    secretOf({ name: "copied" }, tokenOf("strongroom", "controller", 2)),
  ]),
  "shop",
);

describe("a reference", () => {
  it("is looked up in its home unless it names a namespace", async () => {
    expect(await references.credential({ name: "login", key: "token" })).toBe("of the shop");
    expect(await references.credential({ name: "login", key: "token", namespace: "bank" })).toBe("of the bank");
    expect(await references.accountToken({ name: "app" })).toBe(tokenOf("shop", "app", 1));
  });

  it("cannot read the saved state of a controller", async () => {
    await expect(references.text("Secret", { name: "state", key: "token" })).rejects.toThrow("a controller's state");
  });

  it("yields no token of the controller's account, whether stored or new", async () => {
    const refusal = "sends no token of its own account";
    await expect(references.credential({ name: "copied", key: "token" })).rejects.toThrow(refusal);
    await expect(references.text("Secret", { name: "copied", key: "token" })).rejects.toThrow(refusal);
    await expect(references.accountToken({ name: "controller", namespace: "strongroom" })).rejects.toThrow(refusal);
  });

  it.each(["", ".", "..", "../../bank/secrets/login"])("cannot leave its collection with the name %j", async (name) => {
    await expect(references.text("Secret", { name, key: "token" })).rejects.toThrow("is not a valid name");
  });
});
