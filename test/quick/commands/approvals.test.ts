import { describe, expect, it } from "vitest";
import { Site } from "./site.ts";

const POLICY = `
path "secret/data/db" {
  capabilities = ["read", "update", "delete"]
  control_group = { factor "security" { identity { group_names = ["security"] approvals = 1 } } }
}
path "sys/control-group/authorize" { capabilities = ["update"] }`;

/** Ann needs the approval of Bob for `secret/db`, and to join the group `prod`. */
async function open() {
  const site = await Site.open();
  await site.put("db", { password: "first" });
  await site.write("sys/policies/acl/people", { policy: POLICY });
  await site.policy("prod", { "secret/data/prod": "read" });
  const people = { ann: await site.person("ann", ["people"]), bob: await site.person("bob", ["people"]) };
  const { id } = await site.write("identity/group", { name: "security", member_entity_ids: [people.bob.id] });
  await site.write("identity/group", {
    name: "prod",
    policies: "prod",
    approver_group_ids: [id],
    max_access_ttl: "2h",
  });
  const ann = (line: string) => ({ line, token: people.ann.token });
  const bob = (line: string) => ({ line, token: people.bob.token });
  const pending = async () =>
    (await site.read<{ requests: { id: string }[] }>("sys/approvals", { token: people.bob.token })).requests.at(-1)?.id;
  /** Runs a command of Ann's. Bob decides once it says that it waits. */
  const decided = async (line: string, decision: string) => {
    let decides: Promise<unknown> | undefined;
    const onError = () => {
      decides ??= pending().then((held) => site.run(bob(`approvals ${decision} ${held}`)));
    };
    const shown = await site.session({ ...ann(line), onError });
    await decides;
    return shown;
  };
  return { site, ann, bob, pending, decided, people };
}

describe("a request at a gate", () => {
  it("does not blame the path that runs it if the requester has lost the right", async () => {
    const { site, ann, bob, pending } = await open();
    await site.run(ann("kv get -approval-reason=leak secret/db"));
    const id = await pending();
    await site.run(bob(`approvals approve ${id}`));
    await site.policy("people", { "secret/data/other": "read" });
    const { err } = await site.run(ann(`approvals run ${id}`));
    expect(err).toContain("present rights of its requester. See the request with: strongroom approvals show ID");
    expect((await site.run(ann(`approvals show ${id}`))).out).toContain("Read secret/db");
  });

  it("is held, listed, and applied by its approval", async () => {
    const { site, ann, bob, pending } = await open();
    expect(
      await site.session(
        ann("approvals list -mine"),
        bob("approvals list"),
        ann("kv put -approval-reason=leak secret/db password=second"),
      ),
    ).toMatchInlineSnapshot(`
      "$ approvals list -mine
      You have no requests.
      $ approvals list
      No request waits for your approval.
      $ kv put -approval-reason=leak secret/db password=second
      ! The request has not run. It needs 1 approval from the group "security". It waits for "bob".
      ! Approvers use: strongroom approvals approve <accessor>
      ! The last approval applies it. See the result with: strongroom approvals show <accessor>
      exit 3"
    `);
    const id = await pending();
    const shown = await site.session(
      bob("approvals list"),
      bob("approvals watch -count=1"),
      ann(`approvals run ${id}`),
      bob(`approvals approve ${id}`),
    );
    expect(shown.replace(/(?<=-change-id=)\S+/, "<id>")).toMatchInlineSnapshot(`
      "$ approvals list
      ID | State | Requester | Request | Reason | Details
      <accessor> | pending | ann | Change secret/db | leak | writes password
      $ approvals watch -count=1
      <accessor>  pending  ann  Change secret/db  leak  writes password
      $ approvals run <accessor>
      ! POST sys/approvals/run: 400 * the request still needs 1 approval from the group "security"
      exit 2
      $ approvals approve <accessor>
      Change secret/db

      Secret | Key | Change
      secret/db | password | written

      written: gets a value, which is not compared with the old one.

      To approve only what is shown here: -change-id=<id>

      Key | Value
      ID | <accessor>
      State | applied
      Requester | ann
      Request | Change secret/db
      Reason | leak
      Details | secret/db version 2
      Approved by | bob
      Undo with | strongroom kv revert secret/db@2
      Ended by | bob"
    `);
    expect(await site.get("db")).toEqual({ password: "second" });
    expect((await site.run(bob("approvals list -decided"))).out).toMatch(/applied +ann +Change secret\/db +leak/);
    expect(await site.run(ann(`approvals run -wait -field=version ${id}`))).toEqual({ code: 0, out: "2", err: "" });
    expect((await site.run(ann(`approvals run ${id}`))).code).toBe(2);
    expect(await site.get("db")).toEqual({ password: "second" });
  });

  it("names the people who can agree, and says when they have left", async () => {
    const { site, ann, bob, pending, people } = await open();
    const cat = await site.person("cat", ["people"]);
    const team = await site.write("identity/group", { name: "team", member_entity_ids: [cat.id, people.ann.id] });
    await site.write("identity/group/name/security", { member_group_ids: [team["id"]] });
    expect((await site.run(ann("kv get -approval-reason=debug secret/db"))).err).toContain(
      'It waits for "bob" or "cat".',
    );
    const id = await pending();
    const shown = async () => (await site.run(ann(`approvals show ${id}`))).out;
    await site.run(bob(`approvals approve ${id}`));
    expect(await shown()).not.toContain("Waits for");
    await site.run(`delete identity/entity/id/${people.bob.id}`);
    expect(await shown()).toMatch(/Approved by +a deleted or disabled person\n.*\nWaits for +"cat"\n/);
    await site.write(`identity/entity/id/${cat.id}`, { disabled: true });
    expect(await shown()).toMatch(/cannot run.*too few people can give 1 approval/s);
    for (const line of ["kv get -approval-reason=debug secret/db", "access request -for=1h -reason=debug prod"])
      expect((await site.run(ann(line))).err).toContain("has ended, because too few people");
  });

  it("has one name for both forms of a secret's path", async () => {
    const { site, ann, bob } = await open();
    await site.run(ann("kv get -approval-reason=debug secret/db"));
    await site.run(ann("read -approval-reason=debug secret/data/db"));
    expect((await site.run(bob("approvals list"))).out.match(/Read \S+/g)).toEqual([
      "Read secret/db",
      "Read secret/db",
    ]);
  });

  it("waits for the decision on request", async () => {
    const { decided } = await open();
    const line = "kv get -approval-reason=debug -approval-wait -field=password secret/db";
    const shown = [
      await decided(line, "approve"),
      await decided(line, "refuse -reason=no"),
      await decided(line, "refuse"),
    ];
    expect(shown.join("\n")).toMatchInlineSnapshot(`
      "$ kv get -approval-reason=debug -approval-wait -field=password secret/db
      ! Waiting for approval. It needs 1 approval from the group "security". It waits for "bob".
      ! Approvers use: strongroom approvals approve <accessor>
      first
      $ kv get -approval-reason=debug -approval-wait -field=password secret/db
      ! Waiting for approval. It needs 1 approval from the group "security". It waits for "bob".
      ! Approvers use: strongroom approvals approve <accessor>
      ! The request was refused by "bob": "no"
      exit 2
      $ kv get -approval-reason=debug -approval-wait -field=password secret/db
      ! Waiting for approval. It needs 1 approval from the group "security". It waits for "bob".
      ! Approvers use: strongroom approvals approve <accessor>
      ! The request was refused by "bob".
      exit 2"
    `);
  });

  it("says that it has run if it has no response, and cannot run once it is withdrawn", async () => {
    const { site, ann, bob, pending } = await open();
    const ask = async () => {
      await site.run(ann("kv delete -approval-reason=unused secret/db"));
      return pending();
    };
    const withdrawn = await ask();
    await site.run(ann(`approvals withdraw ${withdrawn}`));
    const approved = await ask();
    await site.run(bob(`approvals approve ${approved}`));
    const shown = await site.session(
      ann(`approvals run -wait ${withdrawn}`),
      ann(`approvals run ${approved}`),
      bob("approvals watch -count=0"),
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ approvals run -wait <accessor>
      ! The request was withdrawn by "ann".
      exit 2
      $ approvals run <accessor>
      Success! The request has run.
      $ approvals watch -count=0
      ! -count must be at least 1.
      exit 1"
    `);
    expect(await site.read("secret/data/db")).toMatchObject({ data: null });
  });
});

describe("access request", () => {
  it("makes the requester a member after the approval", async () => {
    const { site, ann, bob, pending, decided } = await open();
    const may = async () => (await site.run(ann("token capabilities secret/data/prod"))).out;
    const shown = await site.session(
      ann("access request -for=1h prod"),
      ann("access request -reason=outage prod"),
      ann("access request -for=1h -reason=outage prod"),
    );
    expect(shown).toMatchInlineSnapshot(`
      "$ access request -for=1h prod
      ! Give -for and -reason, as in -for=2h -reason="incident 4711".
      exit 1
      $ access request -reason=outage prod
      ! Give -for and -reason, as in -for=2h -reason="incident 4711".
      exit 1
      $ access request -for=1h -reason=outage prod
      The request is pending. It needs 1 approval from the group "security". It waits for "bob".
      Approvers use: strongroom approvals approve <accessor>"
    `);
    expect(await site.json(bob("approvals watch -count=1 -format=json"))).toMatchObject({
      type: "request",
      request: { reason: "outage", group: { name: "prod" } },
    });
    await site.run(ann(`approvals withdraw ${await pending()}`));
    expect(await may()).toBe("deny\n");
    expect(await decided("access request -for=1h -reason=outage -wait prod", "approve")).toMatchInlineSnapshot(`
      "$ access request -for=1h -reason=outage -wait prod
      ! Waiting for approval. It needs 1 approval from the group "security". It waits for "bob".
      ! Approvers use: strongroom approvals approve <accessor>
      Success! You are a member of prod for 1h."
    `);
    expect(await may()).toBe("read\n");
  });
});

describe("a held change", () => {
  /** Ann asks to change two secrets of a folder that Bob approves. */
  async function ask() {
    const site = await Site.open();
    await site.put("prod/db", { url: "old", user: "app" });
    const [ann, bob] = [(await site.person("ann")).token, (await site.person("bob")).token];
    for (const share of ["editor:ann", "viewer:bob", "prod/approver:bob"])
      await site.write(`sys/shares/secret/${share}`);
    const { metadata } = await site.read<{ metadata: { created_time: string } }>("secret/data/prod/db");
    const secrets = [
      {
        path: "secret/data/prod/db",
        version: 1,
        created_time: metadata.created_time,
        set: { url: "new" },
        remove: ["user"],
      },
      { path: "secret/data/prod/mail", version: 0, set: { host: "smtp" } },
    ];
    await site.write("sys/change", { secrets, apply_on_approval: true }, { token: ann });
    const { requests } = await site.read<{ requests: { id: string }[] }>("sys/approvals", { token: bob });
    return { site, ann, bob, id: requests[0]?.id };
  }

  it("is shown by its keys before it is approved, and its author learns the versions", async () => {
    const { site, ann, bob, id } = await ask();
    const shown = await site.session(
      { line: "approvals list", token: bob },
      { line: `approvals show -values ${id}`, token: bob },
      { line: `approvals approve ${id}`, token: bob },
      { line: "approvals watch -mine -count=1", token: ann },
    );
    expect(shown.replaceAll(/(?<=-change-id=)\S+/g, "<id>")).toMatchInlineSnapshot(`
      "$ approvals list
      ID | State | Requester | Request | Reason | Details
      <accessor> | pending | ann | Change 2 secrets in secret/prod/ | db: changes url and removes user; mail: adds host
      $ approvals show -values <accessor>
      Key | Value
      ID | <accessor>
      State | pending
      Requester | ann
      Request | Change 2 secrets in secret/prod/
      Needs | 1 approval from "bob"
      Waits for | "bob"
      Applied by | the last approval
      Expires | 2030-01-02T00:00:00Z

      Secret | Key | Change | Before | After
      secret/prod/db | url | changed | "old" | "new"
      secret/prod/db | user | removed | "app"
      secret/prod/mail (new) | host | added | "smtp"

      To approve only what is shown here: -change-id=<id>
      $ approvals approve <accessor>
      Change 2 secrets in secret/prod/

      Secret | Key | Change
      secret/prod/db | url | changed
      secret/prod/db | user | removed
      secret/prod/mail (new) | host | added

      approvals show -values prints the values, and is audited as a read.

      To approve only what is shown here: -change-id=<id>

      Key | Value
      ID | <accessor>
      State | applied
      Requester | ann
      Request | Change 2 secrets in secret/prod/
      Details | secret/prod/db version 2; secret/prod/mail version 1
      Approved by | bob
      Undo with | strongroom kv revert <id>
      Ended by | bob
      $ approvals watch -mine -count=1
      <accessor>  applied  ann  Change 2 secrets in secret/prod/ | secret/prod/db version 2; secret/prod/mail version 1"
    `);
  });

  it("names the command that undoes all of it, and `kv revert` points there from an approval's IDs", async () => {
    const { site, ann, bob, id } = await ask();
    const { out } = await site.run({ line: `approvals approve ${id}`, token: bob });
    for (const wrong of [id, /-change-id=(\w+)/.exec(out)?.[1]])
      expect((await site.run(`kv revert ${wrong}`)).err).toContain("`strongroom approvals show ID` has the command");
    const shown = await site.run({ line: `approvals show ${id}`, token: bob });
    const undo = /^Undo with +strongroom kv revert (.+)$/m.exec(shown.out)?.[1];
    const planned = await site.run({ line: `kv revert -plan ${undo}`, token: ann });
    expect(planned, planned.err).toMatchObject({
      code: 0,
      out: expect.stringMatching(/secret\/prod\/db .*secret\/prod\/mail /s),
    });
  });

  it("is not approved at a terminal without a yes", async () => {
    const { site, bob, id } = await ask();
    expect((await site.run({ line: `approvals approve ${id}`, token: bob, answer: "no" })).code).toBe(1);
    expect(await site.get("prod/mail")).toBeUndefined();
  });

  it("tells its approver and its author why it was not applied", async () => {
    const { site, ann, bob, id } = await ask();
    await site.call("delete", "sys/shares/secret/editor:ann");
    const reason = "its author can no longer make it: permission denied (write 1: secret/data/prod/db)";
    const approval = await site.run({ line: `approvals approve ${id}`, token: bob });
    expect(approval).toMatchObject({ code: 2, err: expect.stringContaining(`not applied, because ${reason}`) });
    expect((await site.run({ line: "approvals list -mine", token: ann })).out).toContain(reason);
  });
});

describe("a patch in a protected folder", () => {
  async function protect() {
    const site = await Site.open();
    const [ann, bob] = [await site.person("ann"), await site.person("bob")];
    await site.put("prod/db", { user: "app" });
    await site.write("sys/shares/secret/prod/editor:ann");
    await site.write("sys/protections/secret/prod", { approvers: ["bob"] });
    const patch = (name: string) =>
      site.run({ line: `kv patch -approval-reason=OPS-7 secret/prod/${name} user=web`, token: ann.token });
    return { site, bob, patch };
  }

  it("troubles no approver if its secret does not exist", async () => {
    const { patch } = await protect();
    expect(await patch("bd")).toMatchObject({ code: 2, err: expect.stringContaining("no such secret to patch") });
  });

  it("does not blame a missing capability for the protection", async () => {
    const { site } = await protect();
    const { err } = await site.run("kv patch secret/prod/db user=web");
    expect(err).toContain("secret/prod/ is protected");
    expect(err).not.toContain("may not patch");
  });

  it("says in one line that its author has lost the right", async () => {
    const { site, bob, patch } = await protect();
    const id = /approvals approve (\S+)/.exec((await patch("db")).err)?.[1];
    await site.call("delete", "sys/shares/secret/prod/editor:ann");
    const { err } = await site.run({ line: `approvals approve ${id}`, token: bob.token });
    expect(err).toContain("its author can no longer make it: permission denied.");
  });
});
