/** A node starts with the rows of a backup and a hold, and is reconciled with the audit records of the old one. */
import { utf8 } from "@strongroom/runtime";
import { OLD_MEMBERS_KEY, OLD_NAMES_KEY, runTransaction, type Transaction } from "@strongroom/storage";
import { wrapOf } from "@strongroom/system/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { asWritten, type Change, HOLD, restored, works } from "./restored-site.ts";
import { Site } from "./site.ts";

/** Release 0.3.0 records neither the status of a response nor what it has ended. */
const ofOldRelease: Change = (line) =>
  line.replace(/,"status":"\w+"(?:,"kv_version":\d+)?(?:,"ended":\{[^}]*\})?(?=,"seq")/, "");

describe("operator raft hold reconcile", () => {
  it.each([
    ["this release", asWritten],
    ["release 0.3.0", ofOldRelease],
  ])("ends tokens, secret IDs and leases again by the records of %s", async (_release, change) => {
    const old = await Site.open();
    const create = (body = {}, parent?: string) => old.logIn("auth/token/create", body, { token: parent });
    const parent = await create();
    const tokens = {
      revoked: await create(),
      self: await create(),
      byAccessor: await create(),
      spent: await create({ num_uses: 1 }),
      parent,
      child: await create({}, parent.token),
      kept: await create(),
    };
    const wrapped = wrapOf(
      await old.node.call("update", "sys/wrapping/wrap", { body: { a: 1 }, wrapTtlSeconds: 7200 }),
    );
    await old.write("sys/auth/approle", { type: "approle" });
    await old.write("auth/approle/role/web", { role_id: "web" });
    const issue = (body = {}) => old.write("auth/approle/role/web/secret-id", body);
    const ids = {
      destroyed: await issue(),
      named: await issue(),
      once: await issue({ num_uses: 1 }),
      kept: await issue(),
    };
    const logIn = (at: Site, id: Record<string, unknown>) =>
      at.write("auth/approle/login", { role_id: "web", secret_id: id["secret_id"] });
    const { site, reconcile } = await restored(old, async () => {
      await old.write("auth/token/revoke", { token: tokens.revoked.token });
      await old.write("auth/token/revoke-self", {}, { token: tokens.self.token });
      await old.write("auth/token/revoke-accessor", { accessor: tokens.byAccessor.accessor });
      await old.read("sys/mounts", { token: tokens.spent.token });
      await old.write("auth/token/revoke-orphan", { token: parent.token });
      expect(await works(old.write("auth/token/revoke", { token: tokens.kept.token }, { token: "wrong" }))).toBe(false);
      await old.write("sys/wrapping/unwrap", { token: wrapped.token });
      await old.write("auth/approle/role/web/secret-id/destroy", { secret_id: ids.destroyed["secret_id"] });
      const { secret_id_accessor } = ids.named;
      await old.write("auth/approle/role/web/secret-id-accessor/destroy", { secret_id_accessor });
      for (const id of [ids.once, ids.kept]) await logIn(old, id);
    });
    const valid = async () => {
      const names = [];
      for (const [name, { accessor }] of Object.entries({ ...tokens, wrapped }))
        if (await works(site.write("auth/token/lookup-accessor", { accessor }))) names.push(name);
      return names;
    };
    const counts = ["  tokens without their children: 1", "  tokens and wrapped responses: 5", "  secret IDs: 3"];
    const head = async (flags = "") =>
      (await reconcile(change, flags)).split(/\n\n(?:Still to do|Nothing is left)/)[0]?.split("\n");
    const from = "The restored moment is 2030-01-01T00:10:00.000Z.";
    const last = ["", "Last records:", "  node-1: 2030-01-01T00:20:00.000Z"];
    expect(await head("-plan ")).toEqual([from, ...last, "", "Will revoke again:", ...counts]);
    expect(await valid()).toHaveLength(8);
    expect(await head()).toEqual([from, ...last, "", "Revoked again:", ...counts]);
    expect(await valid()).toEqual(["child", "kept"]);
    expect(await Promise.all(Object.values(ids).map((id) => works(logIn(site, id))))).toEqual([
      false,
      false,
      false,
      true,
    ]);
    expect(await head()).toEqual([`${from} The records show nothing to revoke again.`, ...last]);
  });

  it("offboards again and revokes by prefix, but only once", async () => {
    const old = await Site.open();
    await old.put("bank", { password: "known-to-mia" });
    await old.policy("staff", { "secret/*": "read" });
    const [mia, ci] = [await old.person("mia", ["staff"]), await old.person("ci")];
    await old.read("secret/data/bank", { token: mia.token });
    const { site, reconcile } = await restored(old, async () => {
      await old.write("sys/offboard/mia");
      await old.write("sys/leases/revoke-prefix/auth/userpass/login/ci");
      await old.write("auth/token/revoke-batch", { entity_id: ci.id });
      await old.person("new");
      await old.write("sys/offboard/new");
    });
    const isValid = (token: string) => works(site.read("auth/token/lookup-self", { token }));
    const later = (line: string) => (line.slice(9, 33) > "2030-01-01T00:10" ? line : "");
    expect((await reconcile(later, "-plan ")).replace(/1 to \d+/, "1 to N")).toMatchInlineSnapshot(`
      "The restored moment is 2030-01-01T00:10:00.000Z.

      Last records:
        node-1: 2030-01-01T00:20:00.000Z

      Will revoke again:
        offboarded clients: 1
        prefixes of leases, and issuers: 1
        batch tokens of entities: 1

      Still to do:
        no records: gap-1 (2030-01-01T00:10:00.000Z)
            the files lack records 1 to N of the stream <stream>, before 2030-01-01T00:20:00.000Z. Find them, and reconcile again with all files. If they are gone, withdraw by hand what they may show, and run: strongroom operator raft hold done 'gap-1'
        access: auth/userpass/users/new (2030-01-01T00:20:00.000Z)
            Lost create by root. It may have withdrawn access: repeat it
        access: identity/entity/id/<id> (2030-01-01T00:20:00.000Z)
            Lost update by root. It may have withdrawn access: repeat it
        password: sys/offboard/mia (2030-01-01T00:20:00.000Z)
            The secrets that the client knows are not marked here. After the release, offboard it again, which searches the archived records. Without those, replace the secrets in the report of its first offboarding
        withdrawn: sys/offboard/new (2030-01-01T00:20:00.000Z)
            This name finds no client here. Offboard it by another name. If its entity is lost, its logins may still work: create the entity and its aliases first"
    `);
    expect([await isValid(mia.token), await isValid(ci.token)]).toEqual([true, true]);
    expect(await reconcile()).toMatchInlineSnapshot(`
      "The restored moment is 2030-01-01T00:10:00.000Z.

      Last records:
        node-1: 2030-01-01T00:20:00.000Z

      Revoked again:
        offboarded clients: 1
        prefixes of leases, and issuers: 1
        batch tokens of entities: 1

      Still to do:
        access: auth/userpass/users/new (2030-01-01T00:20:00.000Z)
            Lost create by root. It may have withdrawn access: repeat it
        access: identity/entity/id/<id> (2030-01-01T00:20:00.000Z)
            Lost update by root. It may have withdrawn access: repeat it
        password: sys/offboard/mia (2030-01-01T00:20:00.000Z)
            The secrets that the client knows are not marked here. After the release, offboard it again, which searches the archived records. Without those, replace the secrets in the report of its first offboarding
        withdrawn: sys/offboard/new (2030-01-01T00:20:00.000Z)
            This name finds no client here. Offboard it by another name. If its entity is lost, its logins may still work: create the entity and its aliases first"
    `);
    expect([await isValid(mia.token), await isValid(ci.token)]).toEqual([false, false]);
    await site.write(`identity/entity/id/${mia.id}`, { disabled: false });
    const fresh = [await site.person("mia"), await site.person("ci")];
    expect(await reconcile()).toContain("nothing to revoke again");
    expect(await Promise.all(fresh.map(({ token }) => isValid(token)))).toEqual([true, true]);
  });

  it("revokes certificates again, also those that the backup lacks, and skips the lost versions of keys", async () => {
    const old = await Site.open();
    for (const type of ["pki", "transit"]) await old.write(`sys/mounts/${type}`, { type });
    await old.write("pki/root/generate/internal", { common_name: "Root", key_type: "ec", ttl: "100h" });
    await old.write("pki/roles/web", { allow_any_name: true, key_type: "ec", ttl: "9h" });
    const issue = async () =>
      (await old.write<Record<string, string>>("pki/issue/web", { common_name: "example.com" }))["serial_number"] ?? "";
    const serials = [await issue()];
    for (const name of ["cards", "same", "reused"]) await old.write(`transit/keys/${name}`);
    const encrypt = (at: Site, key: string) => at.write(`transit/encrypt/${key}`, { plaintext: "AAAA" });
    const { site, reconcile } = await restored(old, async () => {
      serials.push(await issue());
      for (const serial_number of serials) await old.write("pki/revoke", { serial_number });
      for (const key of ["cards", "reused"]) await old.write(`transit/keys/${key}/rotate`);
      for (const key of ["same", "later"]) await encrypt(old, key);
    });
    await site.write("transit/keys/reused/rotate");
    const revoked = async () => (await site.data<{ keys: string[] }>("list", "pki/certs/revoked/"))?.keys ?? [];
    expect(await reconcile(ofOldRelease, "-plan ")).toMatchInlineSnapshot(`
      "The restored moment is 2030-01-01T00:10:00.000Z.

      Last records:
        node-1: 2030-01-01T00:20:00.000Z

      Will revoke again:
        certificates: 1

      Will publish CRLs with higher numbers:
        pki/

      Still to do:
        revocation: pki/revoke (2030-01-01T00:20:00.000Z)
            The certificate is not stored here: revoke it as a file
        credential: pki/issue/web (2030-01-01T00:20:00.000Z)
            Lost update by root. Its certificate is not stored here: a revocation needs the file
        write: transit/keys/cards/rotate (2030-01-01T00:20:00.000Z)
            Lost update by root. Repeat it if you still need it
        write: transit/keys/reused/rotate (2030-01-01T00:20:00.000Z)
            Lost update by root. Repeat it if you still need it
        write: transit/encrypt/later (2030-01-01T00:20:00.000Z)
            Lost create by root. Repeat it if you still need it
        key: transit/keys/cards (2030-01-01T00:20:00.000Z)
            The versions after the backup, up to 2, are lost: encrypt or sign their data again, or restore a backup of the key
        key: transit/keys/reused (2030-01-01T00:20:00.000Z)
            The versions after the backup, up to 2, are lost: encrypt or sign their data again, or restore a backup of the key. These numbers were given again since: 2
        key: transit/keys/later (2030-01-01T00:20:00.000Z)
            The versions after the backup, up to 1, are lost: encrypt or sign their data again, or restore a backup of the key"
    `);
    expect([await revoked(), await encrypt(site, "cards")]).toMatchObject([[], { key_version: 1 }]);
    expect(await reconcile()).toMatchInlineSnapshot(`
      "The restored moment is 2030-01-01T00:10:00.000Z.

      Last records:
        node-1: 2030-01-01T00:20:00.000Z

      Revoked again:
        certificates: 2

      Published CRLs with higher numbers:
        pki/

      Still to do:
        credential: pki/issue/web (2030-01-01T00:20:00.000Z)
            Lost update by root. Its certificate is not stored here: a revocation needs the file
        write: transit/keys/cards/rotate (2030-01-01T00:20:00.000Z)
            Lost update by root. Repeat it if you still need it
        write: transit/keys/reused/rotate (2030-01-01T00:20:00.000Z)
            Lost update by root. Repeat it if you still need it
        write: transit/encrypt/later (2030-01-01T00:20:00.000Z)
            Lost create by root. Repeat it if you still need it
        key: transit/keys/cards (2030-01-01T00:20:00.000Z)
            The versions after the backup, up to 2, are lost: encrypt or sign their data again, or restore a backup of the key
        key: transit/keys/reused (2030-01-01T00:20:00.000Z)
            The versions after the backup, up to 2, are lost: encrypt or sign their data again, or restore a backup of the key. These numbers were given again since: 2
        key: transit/keys/later (2030-01-01T00:20:00.000Z)
            The versions after the backup, up to 1, are lost: encrypt or sign their data again, or restore a backup of the key"
    `);
    expect(await revoked()).toEqual(serials.toSorted());
    expect(await reconcile()).toContain("nothing to revoke again");
    const keys = ["cards", "same", "later", "reused"];
    const versions = await Promise.all(keys.map(async (key) => (await encrypt(site, key))["key_version"]));
    expect(versions).toEqual([3, 1, 2, 3]);
  });

  it("does not end its own token", async () => {
    const old = await Site.open();
    const { token } = await old.logIn("auth/token/create");
    const { site, reconcile, tasks } = await restored(old, () => old.write("auth/token/revoke", { token }));
    expect(await reconcile(asWritten, "", token)).toMatchInlineSnapshot(`
      "The restored moment is 2030-01-01T00:10:00.000Z. The records show nothing to revoke again.

      Last records:
        node-1: 2030-01-01T00:20:00.000Z

      Still to do:
        revocation: auth/token/revoke (2030-01-01T00:20:00.000Z)
            It would end this command's token: reconcile again with another one
      exit 2"
    `);
    await reconcile();
    expect(await works(site.read("sys/mounts", { token }))).toBe(false);
    expect(await tasks()).toEqual([]);
  });

  it("names missing records, and settles that task once they are found", async () => {
    const old = await Site.open();
    const { site, reconcile, tasks } = await restored(old, async () => {
      for (const name of ["a", "b", "c"]) await old.put(name, { n: 1 });
    });
    expect(await old.session(`${HOLD} reconcile`, `${HOLD} status`)).toMatchInlineSnapshot(`
      "$ operator raft hold reconcile
      ! This cluster has no record of a restore.
      exit 1
      $ operator raft hold status
      Key | Value
      held | false"
    `);
    expect(await site.session(`${HOLD} reconcile ~/missing`, `${HOLD} reconcile`)).toMatchInlineSnapshot(`
      "$ operator raft hold reconcile ~/missing
      ! Cannot read the audit records: ENOENT: no such file or directory, stat '~/missing'.
      exit 1
      $ operator raft hold reconcile
      The restored moment is 2030-01-01T00:10:00.000Z.

      Still to do:
        no records: all nodes (2030-01-01T00:10:00.000Z)
            there are no records from 2030-01-01T00:10:00.000Z to 2030-01-01T00:30:00.000Z. Find them, and reconcile again with all files. If they are gone, withdraw by hand what they may show, and run: strongroom operator raft hold done 'all nodes'
      exit 2"
    `);
    expect(await reconcile((line) => (line.includes("secret/data/b") ? "" : line))).toMatch(/lack records.*exit 2$/s);
    expect(await tasks()).toMatchInlineSnapshot(`
      [
        "no records gap-1",
        "write secret/data/a",
        "write secret/data/c",
      ]
    `);
    expect(await reconcile()).not.toContain("exit");
    expect(await tasks()).toMatchInlineSnapshot(`
      [
        "write secret/data/a",
        "write secret/data/b",
        "write secret/data/c",
      ]
    `);
  });

  it("says that the backup may have a write which began before its moment, and was answered after it", async () => {
    const old = await Site.open();
    const { reconcile } = await restored(old, () => old.put("db", { n: 1 }));
    const begunEarlier: Change = (line) =>
      line.includes('"type":"request"') ? line.replace("T00:20:00.000Z", "T00:09:59.990Z") : line;
    expect(await reconcile(begunEarlier, "-plan ")).toMatch(/secret\/data\/db .*\n.*The backup may have it/);
    expect(await reconcile(asWritten, "-plan ")).not.toContain("The backup may have it");
  });

  it("lists a recovered secret once, and no recovery that has written nothing", async () => {
    const old = await Site.open();
    for (const name of ["app/lost", "app/equal"]) await old.put(name, { n: 1 });
    const url = `${old.address}/v1/sys/storage/raft/snapshot-load`;
    const loaded = await fetch(url, { method: "POST", headers: { "X-Vault-Token": old.node.rootToken }, body: "rows" });
    const { snapshot_id: id } = ((await loaded.json()) as { data: { snapshot_id: string } }).data;
    await old.data("delete", "secret/metadata/app/lost");
    const { reconcile } = await restored(old, async () => {
      for (const flag of ["-plan", "-missing-only"]) await old.run(`recover -snapshot-id=${id} ${flag} secret/app/`);
    });
    expect((await reconcile()).match(/write: secret\S+/g)).toEqual(["write: secret/data/app/lost"]);
  });

  it("names a member without records as the cluster did", async () => {
    const { site, reconcile, tasks } = await restored(await Site.open(), () => Promise.resolve());
    const record = (tx: Transaction) => {
      tx.put(OLD_MEMBERS_KEY, 0, utf8("1,396858243709532"));
      tx.put(OLD_NAMES_KEY, 0, utf8('{"1":"node-1","396858243709532":"node-2"}'));
    };
    await runTransaction(site.node.store, record, { mode: "write", deadlineMs: Number.POSITIVE_INFINITY });
    expect(await reconcile()).toMatch(/the member node-2 .* hold done 'node-2'/);
    expect(await tasks()).toEqual(["no records node-2"]);
    expect(site.shown(await site.run(`${HOLD} status`))).not.toContain("396858243709532");
    await site.run(`${HOLD} done node-2`);
    expect(await tasks()).toEqual([]);
  });

  it("takes a write without a recorded response for one that may have taken effect", async () => {
    const old = await Site.open();
    const { token } = await old.logIn("auth/token/create");
    const { site, reconcile } = await restored(old, async () => {
      await old.put("answered", { n: 1 });
      await Promise.all([old.put("open", { n: 1 }), old.write("auth/token/revoke", { token })]);
    });
    const isLost = (line: string) => line.includes('"type":"response"') && /data\/open|token\/revoke/.test(line);
    const shown = await reconcile((line) => (isLost(line) ? "" : line));
    expect(shown.match(/^ {2}write: .*\n.*/gm)).toMatchInlineSnapshot(`
      [
        "  write: secret/data/answered (2030-01-01T00:20:00.000Z)
            Lost create by root. Repeat it if you still need it",
        "  write: secret/data/open (2030-01-01T00:20:00.000Z)
            Lost create by root (its outcome is unknown). Repeat it if you still need it",
      ]
    `);
    expect(await works(site.read("sys/mounts", { token }))).toBe(false);
  });
});

describe("the tasks of a hold", () => {
  it("keep their order, end when they are done, and hold back a release at a terminal", async () => {
    const old = await Site.open();
    await old.policy("old", { "secret/*": "read" });
    await old.put("before", { n: 1 });
    const { site, reconcile, tasks } = await restored(old, async () => {
      await old.put("app/a", { n: 1 });
      old.time.jumpWall(1000);
      await old.data("delete", "sys/policies/acl/old");
    });
    await reconcile();
    const shown = await site.session(
      `${HOLD} status`,
      `${HOLD} done secret/data`,
      `${HOLD} done secret/data/`,
      { line: `${HOLD} release`, answer: "y" },
      `${HOLD} status -field=held`,
      {
        line: `${HOLD} release`,
        token: await site.token("blind", { "sys/storage/raft/hold": "delete sudo" }),
        answer: "",
      },
      { line: `${HOLD} release -yes`, answer: "" },
      `${HOLD} status -field=held`,
      `${HOLD} done sys/policies/acl/old`,
      { line: `${HOLD} release`, answer: "" },
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ operator raft hold status
      Key | Value
      access_reconciled | false
      closed | false
      complete_time | 2030-01-01T00:10:00Z
      held | true
      job_count | 0
      lease_count | 0
      reached_archive_end | false
      reconcile_time | 2030-01-01T00:31:01Z
      restore_time | 2030-01-01T00:30:01Z
      snapshot_time | 2030-01-01T00:10:00Z
      task_count | 2

      Still to do:
        write: secret/data/app/a (2030-01-01T00:20:00.000Z)
            Lost create by root. Repeat it if you still need it
        withdrawn: sys/policies/acl/old (2030-01-01T00:20:01.000Z)
            Lost delete by root. What it has ended may work again: end it again
      $ operator raft hold done secret/data
      ! No task has the path secret/data. "operator raft hold status" lists them.
      exit 1
      $ operator raft hold done secret/data/
      Success! Tasks left: 1.
      $ operator raft hold release
      !
      ! Still to do:
      !   withdrawn: sys/policies/acl/old (2030-01-01T00:20:01.000Z)
      !       Lost delete by root. What it has ended may work again: end it again
      !
      ! Warning: access that was withdrawn after the backup may work again. "operator raft hold reconcile" and "operator raft hold done" also work after the release.
      ! Release the hold? Type "yes": The cluster is still on hold.
      exit 1
      $ operator raft hold status -field=held
      true
      $ operator raft hold release
      ! Warning: this token may not read the hold, so it is unknown whether access is reconciled.
      ! Release the hold? Type "yes": The cluster is still on hold.
      exit 1
      $ operator raft hold release -yes
      !
      ! Still to do:
      !   withdrawn: sys/policies/acl/old (2030-01-01T00:20:01.000Z)
      !       Lost delete by root. What it has ended may work again: end it again
      !
      ! Warning: access that was withdrawn after the backup may work again. "operator raft hold reconcile" and "operator raft hold done" also work after the release.
      ! Warning: No archived log shows that the original cluster has ended. If its nodes still run, stop them now.
      Success! The cluster is not on hold.
      $ operator raft hold status -field=held
      false
      $ operator raft hold done sys/policies/acl/old
      Success! Tasks left: 0.
      $ operator raft hold release
      Success! The cluster is not on hold."
    `);
    expect(await tasks()).toEqual([]);
  });
});

describe("the lost writes", () => {
  /** Commands that succeed in any order, each with its task. */
  const WRITES: readonly (readonly [line: string, task: string])[] = [
    ["write secret/metadata/a max_versions=3", "write secret/metadata/a"],
    ["kv put secret/a n=1", "write secret/data/a"],
    ["kv metadata delete secret/a", "deletion secret/metadata/a"],
    ["write identity/group name=staff", "access identity/group"],
    ["policy delete staff", "withdrawn sys/policies/acl/staff"],
    ["write -f transit/keys/k/rotate", "write transit/keys/k/rotate"],
  ];

  it("are each one task, in their order, however often and in whatever order the files are given", async () => {
    const listsInOrder = async (writes: typeof WRITES): Promise<void> => {
      const old = await Site.open();
      await old.session("secrets enable transit", "write -f transit/keys/k");
      const { records, reconcile, tasks } = await restored(old, async () => {
        for (const [line] of writes) {
          old.time.jumpWall(1000);
          expect(await old.run(line)).toMatchObject({ code: 0 });
          await old.write("transit/encrypt/k", { plaintext: "AAAA" });
        }
      });
      const laterHalf = records((line) => (line.slice(9, 33) > "2030-01-01T00:20:04" ? line : ""));
      await reconcile(asWritten, `${laterHalf} `);
      await reconcile();
      expect((await tasks()).filter((task) => !task.startsWith("key "))).toEqual(writes.map(([, task]) => task));
    };
    const weeks = fc.array(fc.constantFrom(...WRITES), { minLength: 4, maxLength: 12 });
    await fc.assert(fc.asyncProperty(weeks, listsInOrder), { numRuns: 5, examples: [[[...WRITES]]] });
  });
});
