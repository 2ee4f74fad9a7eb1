/** The plan of a transfer names what its run fails at for lack of a right. */
import { describe, expect, it, onTestFinished } from "vitest";
import { type Body, MemoryServer } from "./memory-server.ts";

const allow = (path: string, capabilities: string): string =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities.split(" "))} }\n`;
const READER = allow("*", "read list");
const ALL = allow("*", "create read update patch delete list sudo");
const GATED = `path "e/data/f/*" {
  capabilities = ["read"]
  control_group = { factor "s" { identity { group_names = ["sec"] approvals = 1 } } }
}`;
const BOTH = ["e/a", "e/f/b"];

interface Case {
  readonly command: "import" | "export";
  /** The policies of the tokens. Without one, the token is root. */
  readonly source?: string;
  readonly target?: string;
  readonly prepare?: (ends: Record<"from" | "to", MemoryServer>) => Promise<unknown> | undefined;
  readonly flags?: readonly string[];
}

const mount = (server: MemoryServer) => server.write("sys/mounts/e", { type: "kv-v2" });
const mounted: Case["prepare"] = ({ to }) => mount(to);

async function protect(server: MemoryServer): Promise<void> {
  await server.person("bob");
  expect((await server.run(["kv", "protect", "e/f", "bob"])).code).toBe(0);
}

async function importedAndProtected({ from, to }: Record<"from" | "to", MemoryServer>): Promise<void> {
  await to.report(["import", "-only=e/"], { other: from });
  await protect(to);
}

async function tokenAt(server: MemoryServer, policy: string | undefined): Promise<string> {
  if (policy === undefined) return server.node.rootToken;
  await server.write("sys/policies/acl/given", { policy });
  return (await server.person("operator", ["given"])).token;
}

describe("the plan of a transfer", () => {
  it.each<[string, Case, readonly string[]]>([
    ["a mount that the token may not create", { command: "import", target: READER }, ["sys/mounts/e"]],
    ["a new mount that it may not write to", { command: "import", target: ALL + allow("e/*", "read list") }, BOTH],
    ["a mount that it may only read", { command: "export", target: READER, prepare: mounted }, BOTH],
    [
      "a secret that it may not write at a Vault",
      {
        command: "export",
        target: READER + allow("e/metadata/*", "create read list") + allow("e/data/a", "update read"),
        prepare: ({ to }) => mount(to).then(() => to.poseAsVault()),
      },
      ["e/f/b"],
    ],
    ["a protected folder", { command: "import", prepare: ({ to }) => mount(to).then(() => protect(to)) }, ["e/f/b"]],
    ["a denied original", { command: "export", source: READER + allow("e/data/a", "deny") }, ["e/a"]],
    ["an original behind a gate", { command: "import", source: ALL + GATED }, ["e/f/b"]],
    ["no protected copy that needs no write", { command: "import", prepare: importedAndProtected }, []],
    [
      "a protected copy whose original has changed",
      {
        command: "import",
        flags: ["-replace"],
        prepare: (ends) => importedAndProtected(ends).then(() => ends.from.write("e/data/f/b", { data: { key: "2" } })),
      },
      ["e/f/b"],
    ],
    [
      "a protected copy whose original is deleted",
      {
        command: "import",
        flags: ["-delete", "-yes"],
        prepare: (ends) => importedAndProtected(ends).then(() => ends.from.remove("e/metadata/f/b")),
      },
      ["e/f/b"],
    ],
  ])("names %s", async (_, { command, source, target, prepare, flags = [] }, failing) => {
    const [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
    for (const server of [from, to]) onTestFinished(server.close);
    await mount(from);
    for (const name of ["a", "f/b"]) await from.write(`e/data/${name}`, { data: { key: "1" } });
    await prepare?.({ from, to });
    const tokens = [await tokenAt(from, source), await tokenAt(to, target)] as const;
    const [VAULT_TOKEN, VAULT_REMOTE_TOKEN] = command === "export" ? tokens : [tokens[1], tokens[0]];
    const [own, other] = command === "export" ? [from, to] : [to, from];
    const outcome = async (list: string, ...more: string[]) => {
      const environment = { VAULT_TOKEN, VAULT_REMOTE_TOKEN };
      const report = await own.report([command, "-only=e/", ...flags, ...more], { other, environment });
      return { code: report["code"], failing: Object.keys(report[list] as Body).sort() };
    };
    const expected = { code: failing.length === 0 ? 0 : 2, failing };
    expect([await outcome("will_fail", "-plan"), await outcome("failed")]).toEqual([expected, expected]);
  });

  it("passes for a namespace inside one that the run would create", async () => {
    const [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
    for (const server of [from, to]) onTestFinished(server.close);
    await from.fill({ "sys/namespaces/a": {}, "a/sys/namespaces/b": {}, "a/b/sys/mounts/e": { type: "kv" } });
    const report = await to.report(["import", "-plan"], { other: from });
    expect([report["code"], report["will_fail"]]).toEqual([0, {}]);
  });
});
