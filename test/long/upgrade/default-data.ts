/**
 * The same objects with the safe defaults in one namespace, and opened on purpose in another. A row of an earlier release is open
 * because it lacks a member, so these rows must keep theirs.
 */
import { readFileSync } from "node:fs";
import { type Body, type OpenCase, openCases, storeCases } from "../../quick/settings/open-objects.ts";
import type { Writer } from "./writer.ts";

/** These writes call their provider or their store. */
const NEEDS_SERVER = /^(?:auth\/open-(?:jwt|oidc|pairs|misplaced)\/config|open-rabbitmq\/|sys\/storage\/)/;
/** The objects of the other rules are refused unless they are opened, or have no default. */
const HAS_SAFE_FORM = /^(?!unused_ca|any_project|direct_writers)/;

export async function storeDefaultData(writer: Writer): Promise<void> {
  const ca = readFileSync(writer.cluster.local.caCertificateFile, "utf8");
  const cases = openCases({ ca, provider: "127.0.0.1:1" }).filter(
    ({ path, opening }) => opening !== undefined && !NEEDS_SERVER.test(path),
  );
  const store = async (namespace: string, some: readonly OpenCase[], opens: boolean) => {
    await writer.call(`sys/namespaces/${namespace}`, {});
    const write = async (path: string, body: Body) => (await writer.call(`${namespace}/${path}`, body)).data;
    await storeCases(write, some, { opens });
    writer.keep(...some.map(({ path }) => `${namespace}/${path}`));
  };
  await store("wide", cases, true);
  await store(
    "safe",
    cases.filter(({ rules }) => HAS_SAFE_FORM.test(rules)),
    false,
  );

  const encrypt = { body: { plaintext: "YQ==", context: "Yg==" } };
  writer.expect(
    "lasting",
    { path: "wide/open-transit/encrypt/orders", ...encrypt },
    { path: "safe/open-transit/encrypt/orders", ...encrypt, status: 400 },
    { command: "operator check-settings -rate=0", namespace: "safe/" },
  );
}
