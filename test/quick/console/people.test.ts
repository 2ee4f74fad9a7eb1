import { describe, expect, it } from "vitest";
import {
  actions,
  address,
  commands,
  confirm,
  copied,
  facts,
  field,
  fill,
  key,
  menu,
  notices,
  pick,
  press,
  rows,
  sees,
  shows,
  submit,
  text,
  title,
} from "./page.ts";
import { Site } from "./site.ts";

const entity = (name: string) => site.read(`identity/entity/name/${name}`);
const group = (name: string) => site.read(`identity/group/name/${name}`);
const add = async (kind: string, name: string, fields: object = {}) =>
  String((await site.write(`identity/${kind}`, { name, ...fields }))["id"]);
let [mia, tom] = ["", ""];

const site: Site = new Site(async () => {
  await site.policy("readers", { "secret/data/shop/*": "read", "secret/data/shop/hidden": "deny" });
  await site.policy("writers", { "secret/data/shop/*": "update" });
  mia = (await site.person("mia", ["readers"])).id;
  tom = (await site.person("tom")).id;
  await site.write("auth/userpass/users/late", { password: "late's" });
});

describe("the list of people", () => {
  it("is searched, and Enter opens the first match", async () => {
    await site.open("people");
    await shows(() => rows("People")().sort(), ["mia userpass-mia", "tom userpass-tom"]);
    await shows(rows("Not logged in yet"), ["late | has a user at auth/userpass"]);
    await sees("2 in all");
    expect([actions(), rows("Views")()]).toEqual([
      ["Invite", "New person"],
      ["People", "Groups", "MFA"],
    ]);
    await fill({ "Search people": "nobody" });
    await sees("0 found", "No name matches");
    await fill({ "Search people": "to" });
    await submit("Search people");
    await shows(address, `people/${tom}`);
  });

  it("creates a person, but not under a name that is taken", async () => {
    await site.open("people");
    await press("New person");
    await fill({ Name: "MIA" });
    await press("Create");
    await shows(notices, ["This name is taken."]);
    await fill({ Name: "eva" });
    await pick("Policies", "writers");
    await shows(commands, ["write identity/entity name=eva policies=writers cas=0"]);
    await confirm("Create");
    await sees("No login leads to this person yet.", "This person is in no group.", "Own policies Edit writers");
    expect(address()).toBe(`people/${String((await entity("eva"))?.["id"])}`);
    await press("Delete");
    await fill({ "Type eva to confirm": "eva" });
    await confirm("Delete");
    await shows(address, "people");
    expect(await entity("eva")).toBeUndefined();
  });

  it("offers a token only what its rules allow", async () => {
    await site.open("people", await site.tokenWith({ "identity/group/id/": "list" }));
    await sees("There are none yet");
    expect([address(), actions(), rows("Views")()]).toEqual(["people/groups", [], ["Groups"]]);
    await site.open(`people/${mia}`, await site.tokenWith({ "identity/entity/id/*": "read" }));
    await shows(rows("Logins"), ["mia | auth/userpass/"]);
    expect([actions(), rows("Views")()]).toEqual([[], []]);
    await site.open("people", await site.tokenWith({ "secret/data/*": "read" }));
    await sees("Your token cannot list people");
  });
});

describe("the entities by name", () => {
  it("serve a token whose rules name only those paths, and lead any other to the person", async () => {
    await site.open("access/entities", await site.tokenWith({ "identity/entity/name/*": "list read" }));
    await press("mia");
    await shows(facts, expect.objectContaining({ name: "mia", policies: "readers" }));
    expect(address()).toBe("access/entities/mia");
    await site.open("access/entities/mia");
    await shows(address, `people/${mia}`);
  });
});

describe("the page of a person", () => {
  it("keeps another client's changes of policies and metadata", async () => {
    const id = await add("entity", "ben", {
      policies: ["old"],
      metadata: { a: "1", b: "1" },
    });
    await site.open(`people/${id}`);
    await press("Edit policies");
    await press("Remove old");
    await pick("Policies", "writers");
    await site.write(`identity/entity/id/${id}`, { policies: ["old", "theirs"], metadata: { a: "1", b: "1", t: "1" } });
    await confirm("Save");
    await sees("theirs, writers");
    await press("Edit details");
    await press("Remove key 1");
    await press("Add metadata");
    await fill({ Name: "benno", "Value 1": "2", "Key 3": "c", "Value 3": "3" });
    await confirm("Save");
    await shows(title, "benno");
    expect(await entity("benno")).toMatchObject({ policies: ["theirs", "writers"] });
    expect((await entity("benno"))?.["metadata"]).toEqual({ b: "2", c: "3", t: "1" });
  });

  it("disables and enables the person", async () => {
    await site.open(`people/${tom}`);
    await press("Disable");
    await confirm("Disable");
    await shows(notices, ["This person is disabled. Its logins and tokens are refused."]);
    await press("Enable");
    await sees("The person can log in again.");
    await confirm("Enable");
    await shows(notices, []);
    expect(await entity("tom")).toMatchObject({ disabled: false });
  });

  it("moves another person's login only when it is added again", async () => {
    await site.person("old");
    const id = await add("entity", "new");
    await site.open(`people/${id}`);
    await press("Add login");
    await pick("Login method", "auth/userpass/");
    await fill({ "User name": "old" });
    await press("Add");
    await shows(notices, ["This name belongs to old. Add it again to move it here."]);
    await confirm("Add");
    await shows(rows("Logins"), ["old | auth/userpass/ | Remove"]);
    await press("Remove old");
    await confirm("Remove");
    await sees("No login leads to this person yet.");
  });

  it("shows what the person can reach, and the person's requests", async () => {
    await site.open(`people/${mia}?view=access`);
    await shows(
      () => rows("Paths")()[0],
      "secret/shop/* except secret/shop/hidden | readers, line 1 from the person's own policies | every login",
    );
    expect(commands()).toEqual([`policy who-can -client=${mia} read '*'`]);
    await fill({ Operation: "patch" });
    await sees("No policy grants this");
    await press("Activity");
    await expect.poll(rows("Requests")).toEqual([expect.stringContaining("update | auth/userpass/login/mia | ok")]);
    expect(commands()).toEqual([`audit search -client=${mia} -since=168h`]);
  });

  it("adds the person to a group for a time, and removes it", async () => {
    const inner = await add("group", "on-call", { policies: ["writers"] });
    await add("group", "staff", { member_group_ids: [inner] });
    await site.open(`people/${tom}`);
    await press("Add to a group");
    await pick("Group", "on-call");
    await sees("at once, such as writers.");
    await press("For a limited time");
    await fill({ "Ends after": "2h" });
    await shows(commands, [`group add -for=2h on-call ${tom}`]);
    await confirm("Add");
    await shows(() => rows("Groups")().sort(), ["on-call until TIME | writers | Remove", "staff nested"]);
    await press("Remove on-call");
    await confirm("Remove");
    await sees("This person is in no group.");
  });
});

describe("the page of a group", () => {
  it("changes its members, its nested groups and its requests to join", async () => {
    const leads = await add("group", "leads");
    await site.open("people/groups");
    await press("New group");
    await fill({ Name: "admins" });
    await confirm("Create");
    await sees("The group has no members.", "The group takes no requests.");
    await press("Add members");
    await pick("People", "tom");
    await pick("People", "mia");
    await expect.poll(text).not.toContain("For a limited time");
    await confirm("Add");
    await shows(rows("Members"), ["mia | Remove", "tom | Remove"]);
    await press("Remove tom");
    await shows(title, "Remove tom?");
    expect(notices()).toEqual([]);
    await confirm("Remove");
    await shows(rows("Members"), ["mia | Remove"]);
    await press("Remove mia");
    await sees("If no other administrator is left");
    await confirm("Cancel");
    await press("Edit member groups");
    await pick("Groups", "leads");
    await confirm("Save");
    await press("Edit requests to join");
    await pick("Groups of approvers", "leads");
    await fill({ "Approvals needed": "2" });
    await confirm("Save");
    await shows(
      facts,
      expect.objectContaining({
        Contains: "leads",
        Approvers: "leads",
        "Approvals needed": "2",
        "Longest membership": "8h",
      }),
    );
    expect(await group("admins")).toMatchObject({ member_entity_ids: [mia], member_group_ids: [leads] });
    await press("Groups");
    await fill({ "Search groups": "adm" });
    await shows(rows("Groups"), ["admins 1 member"]);
  });

  it("says what a removed member still reaches in the group's folders", async () => {
    const id = await add("group", "buyers", { member_entity_ids: [mia] });
    for (const share of ["goods/editor:buyers", "pay/viewer:buyers", `pay/viewer:${mia}`])
      await site.write(`sys/shares/secret/${share}`, {});
    await site.open(`people/groups/${id}`);
    await press("Remove mia");
    await confirm("Remove");
    await sees("do not reach secret/goods/", "can still read through the share of secret/pay/");
  });

  it("keeps the member that another client adds just before its own write", async () => {
    const id = await add("group", "guests");
    await site.open(`people/groups/${id}`);
    await press("Add members");
    await pick("People", "mia");
    site.beforeNextCommit(() => site.write(`identity/group/id/${id}`, { member_entity_ids: [tom] }));
    await confirm("Add");
    expect(await group("guests")).toMatchObject({ member_entity_ids: [mia, tom].sort() });
  });

  it("maps one directory group, whose members cannot be chosen", async () => {
    await site.open(`people/groups/${await add("group", "outside", { type: "external" })}`);
    await press("Map a directory group");
    await pick("Login method", "auth/userpass/");
    await fill({ "Name in the directory": "cn=ops" });
    await confirm("Add");
    await shows(actions, ["Remove cn=ops", "Edit policies", "Edit member groups", "Edit details", "Delete"]);
    expect(await group("outside")).toMatchObject({ alias: { name: "cn=ops" } });
  });
});

describe("an invitation", () => {
  const invite = async (verb: string) => {
    await press(verb);
    return (await field("Link")).value.replace(`${site.address}/ui/`, "");
  };

  it("lets the person set a password with the newest link, and logs in", async () => {
    await site.open("people");
    await press("Invite");
    await fill({ Name: "a/b" });
    await press("Invite");
    await shows(notices, ["A name must not be empty or contain a slash."]);
    await fill({ Name: " zoe", "The link lasts": "1 hour" });
    await shows(commands, ["invite -ttl=1h zoe"]);
    const first = await invite("Invite");
    expect(text()).not.toContain("earlier link");
    await confirm("Done");
    await expect.poll(rows("Not logged in yet")).toContain("zoe | invited by root; expires TIME | New link Withdraw");
    await press("New link for zoe");
    await shows(commands, ["invite -path=userpass zoe"]);
    const second = await invite("Invite");
    await sees("The earlier link no longer works.");
    await site.open(first, null);
    await sees("This link is used, replaced, withdrawn or incomplete", "Log in");
    await site.open(second);
    await shows(notices, ["This browser is logged in as root. Accepting ends that login."]);
    await fill({ Password: "a long password" });
    await press("Set password and log in");
    await sees("What zoe can do.");
    await expect.poll(menu).toContain("Approvals");
  });

  it("is withdrawn by a token that sees only invitations", async () => {
    await site.write("identity/invitation/guest");
    await site.open("people", await site.tokenWith({ "identity/invitation/*": "list delete" }));
    await sees("Your token sees only the invitations.");
    await press("Withdraw", "guest");
    await confirm("Withdraw");
    await expect.poll(text).not.toContain("guest");
    expect(await entity("guest")).toBeUndefined();
  });
});

describe("second factors", () => {
  it("are added, enforced, enrolled and removed", async () => {
    await site.open("people/mfa");
    await sees("Add a method first.", "This namespace has no enforcement of its own.");
    expect(actions()).toEqual(["Add method"]);
    await press("Add method");
    await fill({ issuer: "Shop" });
    await confirm("Save");
    await shows(rows("Methods"), ["Shop | Authenticator app | Edit Delete"]);
    await press("Add enforcement");
    await fill({ Name: "all" });
    await pick("Methods", "Shop");
    await press("Save");
    await sees("The enforcement would apply to nobody. Choose a group,");
    await pick("People", "tom");
    await pick("Logins", "auth/userpass/");
    await confirm("Save");
    await shows(rows("Enforcements"), [
      "all | Logins auth/userpass/ People tom Also in the namespaces below | Shop | Edit Delete",
    ]);
    expect(rows("Methods")()).toEqual(["Shop | Authenticator app | Edit"]);
    await press("Edit all");
    await press("Remove auth/userpass/");
    await fill({ "Types of logins": "ldap, oidc" });
    await sees("2 entries; ldap and oidc do not exist yet");
    await key("Enter", "Types of logins");
    await confirm("Save");
    await sees("all Types ldap, oidc People tom Also");
    await press("tom");
    await shows(rows("Authenticator apps"), ["Shop | enforced, not enrolled | Enrol"]);
    await press("Enrol");
    await confirm("Enrol");
    expect(await copied("the setup link")).toMatch(/^otpauth:\/\/totp\/Shop/);
    await confirm("Done");
    await press("Reset");
    await sees("A login that needs them fails until the person is enrolled again.");
    await confirm("Reset");
    await sees("enforced, not enrolled");
    await press("Delete");
    await sees("Deleting tom would lift a second factor. First remove tom from the enforcement all");
    await fill({ "Type tom to confirm": "tom" });
    await press("Delete");
    await sees("first remove it from identity_entity_ids");
    await site.open("people/mfa");
    await press("Delete all");
    await confirm("Delete");
    await sees("This namespace has no enforcement of its own.");
    await press("Delete Shop");
    await fill({ "Type Shop to confirm": "Shop" });
    await confirm("Delete");
    await sees("Add a method first.");
  });
});

describe("an application whose role has ended", () => {
  it("leaves the list of people, and only a search finds it", async () => {
    await site.write("sys/auth/apps", { type: "approle" });
    for (const name of ["ended", "living"]) {
      const role = `auth/apps/role/${name}`;
      await site.write(role, { token_ttl: "1h" });
      const body = { ...(await site.read(`${role}/role-id`)), ...(await site.write(`${role}/secret-id`)) };
      await site.call("update", "auth/apps/login", { token: null, body });
    }
    await site.call("delete", "auth/apps/role/ended");
    const applications = () => rows("People")().filter((row) => row.startsWith("auth/apps/"));
    await site.open("people");
    await shows(applications, ["auth/apps/role/living"]);
    await fill({ "Search people": "apps" });
    await shows(applications, ["auth/apps/role/ended no longer logs in", "auth/apps/role/living"]);
  });
});
