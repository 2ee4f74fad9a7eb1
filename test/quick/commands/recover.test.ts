import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

const NAMES = ["changed", "deleted", "equal", "gone", "sub/lost"];

/** Loads a snapshot of `secret/app/`, in which `gone` is deleted, and then damages that folder. */
async function damaged() {
  const site = await Site.open();
  await site.write("sys/mounts/old", { type: "kv" });
  await site.write("old/db", { value: "saved" });
  for (const name of NAMES) await site.put(`app/${name}`, { value: "saved" });
  await site.data("delete", "secret/data/app/gone");
  const id = await site.loadSnapshot();
  await site.put("app/changed", { value: "newer" });
  await site.data("delete", "secret/data/app/deleted");
  await site.data("delete", "secret/metadata/app/sub/lost");
  await site.data("delete", "old/db");
  const values = async (folder = "app") => {
    const secrets = await Promise.all(NAMES.map((name) => site.get(`${folder}/${name}`)));
    return secrets.map((data) => (data as { value: string } | null)?.value ?? "-").join(" ");
  };
  return { site, id, recover: `recover -snapshot-id=${id}`, values };
}

describe("recover", () => {
  it("recovers a folder in one commit, although the snapshot lists a deleted secret", async () => {
    const { site, recover, values } = await damaged();
    await site.run(`${recover} -from=secret/app/ secret/copy/`);
    expect(await values("copy")).toBe("saved saved saved - saved");
    const created = ["changed", "deleted", "equal", "sub/lost"].map((name) =>
      site.read(`secret/metadata/copy/${name}`),
    );
    const times = (await Promise.all(created)).map((data) => (data as { created_time: string }).created_time);
    expect(new Set(times).size).toBe(1);
  });

  it("plans a folder, brings back what is missing, and then replaces newer values", async () => {
    const { site, recover, values } = await damaged();
    expect(
      await site.session(`${recover} -plan secret/app/`, `${recover} -plan -yes secret/app/changed`),
    ).toMatchInlineSnapshot(`
      "$ recover -snapshot-id=<id> -plan secret/app/
      Would keep a newer value: secret/app/changed
      Would recover: secret/app/deleted
      Skipped, since the snapshot has it as deleted: secret/app/gone
      Would recover: secret/app/sub/lost
      Equal to the snapshot, and not written: 1
      $ recover -snapshot-id=<id> -plan -yes secret/app/changed
      Would replace a newer value: secret/app/changed"
    `);
    expect(await values()).toBe("newer - saved - -");
    const audited = async (operation: string) =>
      (await site.run(`audit search -path=secret/data/app/deleted -operation=${operation}`)).out;
    expect(await audited("plan")).toContain("secret/app/deleted");
    expect(await audited("recover")).not.toContain("secret/app/deleted");
    expect(await site.session(`${recover} -missing-only secret/metadata/app/`)).toMatchInlineSnapshot(`
      "$ recover -snapshot-id=<id> -missing-only secret/metadata/app/
      ! Not recovered: history, shares, protections, rotations, references and marks. Set up again those that were deleted too.
      Kept a newer value: secret/app/changed
      Success! Recovered: secret/app/deleted
      Skipped, since the snapshot has it as deleted: secret/app/gone
      Success! Recovered: secret/app/sub/lost
      Equal to the snapshot, and not written: 1"
    `);
    expect(await values()).toBe("newer saved saved - saved");
    expect(await site.json({ line: `${recover} -yes -format=json secret/data/app/`, answer: "no" })).toEqual({
      recovered: ["secret/app/changed"],
      replaced: ["secret/app/changed"],
      equal: ["secret/app/deleted", "secret/app/equal", "secret/app/sub/lost"],
      kept: [],
      skipped: ["secret/app/gone"],
      denied: [],
      needs_approval: [],
      held: [],
    });
    expect(await values()).toBe("saved saved saved - saved");
    expect(await site.read("secret/metadata/app/equal")).toMatchObject({ current_version: 1 });
  });

  it("writes only what is missing in a script, lists the rest, and names what it does not bring", async () => {
    const { site, recover, values } = await damaged();
    expect(await site.session(`${recover} secret/app/`, `${recover} secret/app/changed`)).toMatchInlineSnapshot(`
      "$ recover -snapshot-id=<id> secret/app/
      ! Not recovered: history, shares, protections, rotations, references and marks. Set up again those that were deleted too.
      ! Newer values were kept. -yes replaces them, and -missing-only accepts that.
      Kept a newer value: secret/app/changed
      Success! Recovered: secret/app/deleted
      Skipped, since the snapshot has it as deleted: secret/app/gone
      Success! Recovered: secret/app/sub/lost
      Equal to the snapshot, and not written: 1
      exit 3
      $ recover -snapshot-id=<id> secret/app/changed
      ! Newer values were kept. -yes replaces them, and -missing-only accepts that.
      Kept a newer value: secret/app/changed
      exit 3"
    `);
    expect(await values()).toBe("newer saved saved - saved");
  });

  it("asks at a terminal before it replaces a newer value, and only then", async () => {
    const { site, recover, values } = await damaged();
    expect(await site.session({ line: `${recover} secret/app/`, answer: "y" })).toMatchInlineSnapshot(`
      "$ recover -snapshot-id=<id> secret/app/
      ! Has a newer value: secret/app/changed
      ! Replace 1 newer value? Type "yes": Not recovered: history, shares, protections, rotations, references and marks. Set up again those that were deleted too.
      ! Newer values were kept. -yes replaces them, and -missing-only accepts that.
      Kept a newer value: secret/app/changed
      Success! Recovered: secret/app/deleted
      Skipped, since the snapshot has it as deleted: secret/app/gone
      Success! Recovered: secret/app/sub/lost
      Equal to the snapshot, and not written: 1
      exit 3"
    `);
    expect(await values()).toBe("newer saved saved - saved");
    await site.data("delete", "secret/metadata/app/sub/lost");
    expect(await site.session({ line: `${recover} secret/app/sub/`, answer: "" })).toMatchInlineSnapshot(`
      "$ recover -snapshot-id=<id> secret/app/sub/
      ! Not recovered: history, shares, protections, rotations, references and marks. Set up again those that were deleted too.
      Success! Recovered: secret/app/sub/lost"
    `);
    await site.put("app/sub/lost", { value: "newer" });
    const { code, err } = await site.run({ line: `${recover} secret/app/`, answer: " yes " });
    expect([code, err]).toEqual([0, expect.stringContaining('Replace 2 newer values? Type "yes": ')]);
    expect(await values()).toBe("saved saved saved - saved");
  });

  it("recovers one secret, also without versions, and a folder under another name", async () => {
    const { site, recover, values } = await damaged();
    const shown = await site.session(
      `${recover} -yes secret/data/app/changed`,
      `${recover} -mount=secret app/deleted`,
      `${recover} old/db`,
      `${recover} -from=secret/app/ secret/then/`,
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ recover -snapshot-id=<id> -yes secret/data/app/changed
      ! Not recovered: history, shares, protections, rotations, references and marks. Set up again those that were deleted too.
      Success! Replaced a newer value: secret/app/changed
      $ recover -snapshot-id=<id> -mount=secret app/deleted
      ! Not recovered: history, shares, protections, rotations, references and marks. Set up again those that were deleted too.
      Success! Recovered: secret/app/deleted
      $ recover -snapshot-id=<id> old/db
      ! Not recovered: history, shares, protections, rotations, references and marks. Set up again those that were deleted too.
      Success! Recovered: old/db
      $ recover -snapshot-id=<id> -from=secret/app/ secret/then/
      ! Not recovered: history, shares, protections, rotations, references and marks. Set up again those that were deleted too.
      Success! Recovered: secret/then/changed
      Success! Recovered: secret/then/deleted
      Success! Recovered: secret/then/equal
      Skipped, since the snapshot has it as deleted: secret/then/gone
      Success! Recovered: secret/then/sub/lost"
    `);
    expect([await values(), await values("then")]).toEqual(["saved saved saved - -", "saved saved saved - saved"]);
    expect(await site.read("old/db")).toEqual({ value: "saved" });
  });

  it("names what the token may not recover or list, and recovers the rest", async () => {
    const { site, recover, values } = await damaged();
    const token = await site.token("helper", { "secret/metadata/app/": "list", "secret/data/app/deleted": "recover" });
    expect(await site.session({ line: `${recover} secret/app/`, token })).toMatchInlineSnapshot(`
      "$ recover -snapshot-id=<id> secret/app/
      ! Not recovered: history, shares, protections, rotations, references and marks. Set up again those that were deleted too.
      Permission denied: secret/app/sub/ (a folder also needs list)
      Permission denied: secret/app/changed
      Success! Recovered: secret/app/deleted
      Permission denied: secret/app/equal
      Permission denied: secret/app/gone
      exit 2"
    `);
    const single = await site.run({ line: `${recover} secret/app/changed`, token });
    expect(single).toEqual({ code: 2, out: "", err: expect.stringContaining("Code: 403") });
    expect(await values()).toBe("newer saved saved - -");
  });

  it("gives a token nothing from the snapshot that its policies deny today", async () => {
    const site = await Site.open();
    await site.put("hr/pay", { value: "saved" });
    const all = { "secret/*": "read list recover" };
    const token = await site.token("reader", all);
    const id = await site.loadSnapshot();
    const codes = async () => {
      const results = [];
      for (const line of [
        `read -snapshot-id=${id} secret/data/hr/pay`,
        `list -snapshot-id=${id} secret/metadata/hr`,
        `recover -snapshot-id=${id} -yes -from=secret/data/hr/pay secret/data/mine`,
      ]) {
        const { code, err } = await site.run({ line, token });
        results.push(code === 0 ? "allowed" : /Code: \d+/.exec(err)?.[0]);
      }
      return results;
    };
    expect(await codes()).toEqual(["allowed", "allowed", "allowed"]);
    await site.data("delete", "secret/metadata/mine");
    await site.policy("reader", { ...all, "secret/data/hr/*": "deny", "secret/metadata/hr/*": "deny" });
    expect(await codes()).toEqual(["Code: 403", "Code: 403", "Code: 403"]);
    expect(await site.get("mine")).toBeUndefined();
  });

  it("takes a folder without its slash, unless it would replace values", async () => {
    const { site, recover } = await damaged();
    expect((await site.run(`${recover} secret/app`)).out).toContain("Recovered: secret/app/sub/lost");
  });

  it("refuses a missing snapshot, secret or folder", async () => {
    const { site, id, recover } = await damaged();
    const shown = await site.session(
      "recover secret/app/",
      `${recover} -yes -from=secret/app/ secret/one`,
      `${recover} -yes secret/app`,
      `${recover} secret/none/`,
      "operator raft snapshot load",
      "operator raft snapshot load -auto-snapshot-name=daily backup.snap",
      "operator raft snapshot load -url=backup.snap backup.snap",
      `operator raft snapshot unload ${id}`,
      `${recover} secret/app/changed`,
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ recover secret/app/
      ! Name the snapshot with -snapshot-id. See: strongroom list sys/storage/raft/snapshot-load
      exit 1
      $ recover -snapshot-id=<id> -yes -from=secret/app/ secret/one
      ! Nothing was changed. To replace the values of a whole folder, give secret/one/.
      exit 1
      $ recover -snapshot-id=<id> -yes secret/app
      ! The snapshot holds no secret at secret/app. To recover a folder, end the path with a slash.
      exit 2
      $ recover -snapshot-id=<id> secret/none/
      ! The snapshot holds no secret at secret/none/.
      exit 2
      $ operator raft snapshot load
      ! Give either a file, or a schedule with -auto-snapshot-name.
      exit 1
      $ operator raft snapshot load -auto-snapshot-name=daily backup.snap
      ! Give either a file, or a schedule with -auto-snapshot-name.
      exit 1
      $ operator raft snapshot load -url=backup.snap backup.snap
      ! Give either a file, or a schedule with -auto-snapshot-name.
      exit 1
      $ operator raft snapshot unload <id>
      Success! Unloaded the snapshot (if it was loaded): <id>
      $ recover -snapshot-id=<id> secret/app/changed
      ! PUT secret/data/app/changed: 400 * no snapshot with this id is loaded: see sys/storage/raft/snapshot-load
      exit 2"
    `);
  });
});

it.each([
  ["recover", "recover -snapshot-id=ID secret/app/changed"],
  ["scan", "namespace scan"],
  ["list", "kv link list secret"],
])("advises and explains the capability %s when %s is refused", async (capability, command) => {
  const { site, id } = await damaged();
  const token = await site.token("writer", { "*": "create read update" });
  const line = command.replace("ID", id);
  const advised = /See why with: strongroom (.*)/.exec((await site.run({ line, token })).err)?.[1] ?? "";
  const explain = () => site.run({ line: advised.replaceAll("'", ""), token });
  expect((await explain()).out).toContain(`Denied: ${capability} `);
  const { out: policy } = await site.run(line.replace(/(?= secret)|$/, " -output-policy"));
  await site.policy("writer", policy);
  expect((await explain()).out).toContain(`Allowed: ${capability} `);
  expect((await site.run({ line, token })).err).not.toContain("403");
});

it("lists who can recover a secret, and the approval that a gate on its writes asks for", async () => {
  const { site, id } = await damaged();
  const gate =
    'control_group = { factor "a" { controlled_capabilities = ["update"] identity { group_names = ["g"] approvals = 1 } } }';
  await site.write("sys/policies/acl/gated", {
    policy: `path "secret/*" { capabilities = ["recover", "update"] ${gate} }`,
  });
  const { token } = await site.person("gina", ["gated"]);
  await site.token("rescuer", { "secret/*": "recover" });
  await site.token("writer", { "secret/*": "update" });
  expect(await site.session({ line: `recover -snapshot-id=${id} secret/app/deleted`, token })).toContain("approval");
  for (const path of ["secret/app/changed", "secret/app/"]) {
    const { out } = await site.run(`policy who-can recover ${path}`);
    expect(out).toMatch(/rescuer:1 "secret\/\*"$/m);
    expect(out).toMatch(/gina.*with approval/);
    expect(out).not.toContain("writer");
  }
});
