/** The words of the libraries' errors. */
import { expect, it } from "vitest";
import type { World } from "./world.ts";

/** Go puts the name of its package before a message, and the code after it. Its driver joins the errors of several calls. */
const messageOf = (call: Promise<unknown>) =>
  call.then(String, ({ message }: Error) => /^strongroom: (.*) \(\w+\)/.exec(message)?.[1] ?? message);

export function errorScenarios(world: World): void {
  it("name the operation and the path in one line", async () => {
    const { token } = await world.root.tokens.create({ policies: ["default"] });
    await world.each(async (library) => {
      const client = await world.connect(library, { env: { VAULT_TOKEN: token }, cache: true });
      const [path, json] = ["closed/db", "{}"];
      const calls = {
        "read secret/data/closed/db": () => client.get({ path }),
        "write secret/data/closed/db": () => client.put({ path, json }),
        "delete secret/data/closed/db": () => client.delete({ path }),
        "list secret/metadata/closed": () => client.list({ path: "closed" }),
        "read secret/metadata/closed/db": () => client.versions({ path }),
        "read database/creds/reader": () => client.keep({ role: "reader", overlapMs: 0 }),
        "write transit/encrypt/cards": () => client.transit({ path: "cards", json }),
        "read sys/audit": () => client.read({ path: "sys/audit" }),
        "list sys/policies/acl": () => client.keys({ path: "sys/policies/acl" }),
        "patch secret/data/a": () => client.patch({ path: "secret/data/a", json }),
      };
      for (const [request, call] of Object.entries(calls)) {
        expect(await messageOf(call())).toBe(`${request}: permission denied`);
      }
      const login = { method: "approle", role: "unknown", secret: "wrong" } as const;
      expect(await messageOf(world.connect(library, { login }))).toBe(
        "write auth/approle/login: invalid role or secret ID",
      );
    });
  });
}
