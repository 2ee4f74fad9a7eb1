/** The administrators, the alias of a pipeline, and what an offboarding leaves or must find. */
import { jwtIssuer } from "./identity-data.ts";
import { discard, restore } from "./trash-data.ts";
import type { Writer } from "./writer.ts";

const PASSWORD = { password: "known" };

export async function storeStaffData(writer: Writer): Promise<void> {
  await storeAdministrators(writer);
  await storePipeline(writer);
  await storeLeaver(writer);
  await storeCertificateHolder(writer);
}

async function storeAdministrators(writer: Writer): Promise<void> {
  const policy = 'path "identity/*" { capabilities = ["create", "update"] }';
  for (const name of ["chiefs", "helpdesk"]) await writer.call(`sys/policies/acl/${name}`, { policy });
  const [chief, clerk] = [await writer.person("chief"), await writer.person("clerk")];
  const group = { name: "chiefs", policies: ["chiefs"], member_entity_ids: [chief.entity_id] };
  await writer.store([["sys/administrators", { group_id: (await writer.call("identity/group", group)).data["id"] }]]);
  const token = (await writer.call("auth/token/create", { policies: ["helpdesk"] })).auth.client_token;
  const change = (id: string) => ({ path: `identity/entity/id/${id}`, body: { policies: ["app"] }, token });
  writer.expect("lasting", change(clerk.entity_id), { ...change(chief.entity_id), status: 403 });
}

/** The logins of a role that the server has made have an alias of their own, and not that of their claim. */
async function storePipeline(writer: Writer): Promise<void> {
  const { config, signed } = jwtIssuer();
  await writer.call("sys/auth/pipelines", { type: "jwt" });
  await writer.call("auth/pipelines/config", config);
  await writer.call("secret/data/deploy/key", { data: PASSWORD });
  const wish = { credential: "gitlab", auth_path: "pipelines", subject: "4711" };
  await writer.call("sys/shares/secret/deploy/viewer:application:deploy", wish);
  const claims = { aud: "strongroom", project_id: "4711", ref_type: "branch", ref_protected: "true", job_id: "1" };
  const login = { path: "auth/pipelines/login", body: { role: "deploy", jwt: signed(claims) } };
  const { client_token: token, entity_id } = (await writer.call(login.path, login.body)).auth;
  writer.expect("lasting", { ...login, returns: { auth: { entity_id } } }, { path: "secret/data/deploy/key", token });
}

/** The leaver's entity was offboarded in the trash. Another auth method has replaced that of a second leaver. */
async function storeLeaver(writer: Writer): Promise<void> {
  const enable = async (name: string) => {
    await writer.call(`sys/auth/${name}`, { type: "userpass" });
    await writer.call(`auth/${name}/users/${name}`, PASSWORD);
    return { path: `auth/${name}/login/${name}`, body: PASSWORD };
  };
  const hire = async (name: string) => {
    const { path, body } = await enable(name);
    return (await writer.call(path, body)).auth.entity_id;
  };
  const [mia, max] = [await hire("mia"), await hire("max")];
  const entity = `identity/entity/id/${mia}`;
  await discard(writer, entity);
  for (const id of [mia, max]) await writer.call(`sys/offboard/${id}`, {});
  await writer.delete("sys/auth/max");
  writer.expect("lasting", { ...(await enable("max")), status: 403 });
  writer.expect("once", restore(entity), { path: entity, returns: { data: { disabled: true } } });
}

/** Nothing revokes an SSH certificate, so an offboarding names it until it has expired. */
async function storeCertificateHolder(writer: Writer): Promise<void> {
  await writer.call("sys/policies/acl/ssh-user", { policy: 'path "ssh/issue/user" { capabilities = ["update"] }' });
  const { client_token, entity_id } = await writer.person("sam");
  await writer.call(`identity/entity/id/${entity_id}`, { policies: ["ssh-user"] });
  await writer.call("ssh/issue/user", { key_type: "ed25519", ttl: "8h" }, client_token);
  writer.expect("once", { path: "sys/offboard/sam", body: {}, mentions: "ssh/issued/" });
}
