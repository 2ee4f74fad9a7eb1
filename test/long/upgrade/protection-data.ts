/** A protection with two approvers and a direct writer, a proposer, an applied write, a held one and an emergency. */
import type { Reply, Writer } from "./writer.ts";

const FOLDER = "secret/crew";
const [DIRECT, APPLIED, PROPOSED] = ["secret/data/crew/direct", "secret/data/crew/applied", "secret/data/crew/asked"];
const DENIED = { status: 403 };

const put = (password: string) => ({ data: { password } });
const holds = (path: string, password: string) => ({ path, returns: { data: put(password) } });
const approve = (accessor: string, { client_token: token }: Reply["auth"]) => ({
  path: "sys/control-group/authorize",
  body: { accessor },
  token,
});

export async function storeProtectionData(writer: Writer): Promise<void> {
  for (const path of [DIRECT, APPLIED, PROPOSED]) await writer.call(path, put("first"));
  const [amy, abe] = [await writer.person("amy"), await writer.person("abe")];
  const share = async (role: string, name: string) => {
    const { client_token } = await writer.person(name);
    await writer.call(`sys/shares/${FOLDER}/${role}:${name}`, {});
    return client_token;
  };
  const [dora, eli, pat] = [
    await share("editor", "dora"),
    await share("editor", "eli"),
    await share("proposer", "pat"),
  ];
  await writer.store([[`sys/protections/${FOLDER}`, { approvers: ["amy", "abe"], approvals: 2, direct: ["dora"] }]]);
  await writer.command(`kv put -emergency=outage ${FOLDER}/urgent password=first`);

  const ask = async (path: string, token: string) => {
    const { accessor } = (await writer.send(path, put("approved"), token)).wrap_info;
    await writer.call("sys/control-group/authorize", { accessor }, amy.client_token);
    return accessor;
  };
  const [applied, proposed] = [await ask(APPLIED, eli), await ask(PROPOSED, pat)];
  await writer.call("sys/control-group/authorize", { accessor: applied }, abe.client_token);

  const write = { path: DIRECT, body: put("next") };
  const [decided, waiting] = [
    { path: "sys/approvals?decided=true", token: abe.client_token },
    { path: "sys/approvals", token: abe.client_token },
  ];
  writer.keep(decided, `sys/changes?path=${FOLDER}/applied`);
  writer.expect(
    "lasting",
    { ...write, token: dora },
    { ...write, token: eli, ...DENIED, subcode: "approval_required" },
    { ...write, ...DENIED, subcode: "protected_folder" },
    { path: PROPOSED, token: pat, ...DENIED },
    { path: "secret/subkeys/crew/asked?depth=1", token: pat, returns: { data: { subkeys: { password: null } } } },
    holds(APPLIED, "approved"),
    holds(PROPOSED, "first"),
    { ...decided, returns: { data: { requests: [{ id: applied, state: "done", version: 2 }] } } },
    { ...waiting, returns: { data: { emergencies: [{ reason: "outage" }] } } },
    { ...waiting, only: "directory", returns: { data: { requests: [{ id: proposed }] } } },
  );
  const fetchResponse = { path: "sys/approvals/run", body: { accessor: applied }, token: eli };
  writer.expect(
    "once",
    { ...fetchResponse, returns: { data: { version: 2 } } },
    { ...fetchResponse, status: 400 },
    { ...approve(proposed, abe), only: "directory", returns: { data: { state: "done" } } },
    { ...holds(PROPOSED, "approved"), only: "directory" },
    { ...approve(proposed, abe), only: "backup", returns: { data: { state: "withdrawn" } }, mentions: "was restored" },
    { ...holds(PROPOSED, "first"), only: "backup" },
  );
  writer.expect("nextDay", { ...write, token: dora }, { ...waiting, mentions: "outage" });
}
