/** PingID's authentication API, version 4: a push message. Requests and responses are signed with a shared key. */
import { parseJson } from "@strongroom/logical";
import { parseHttpUrl, sendHttp } from "@strongroom/logical/http";
import { utf8 } from "@strongroom/runtime";
import { type MfaProvider, providerFailure } from "./provider.ts";

const FIELDS = {
  settings_file_base64: {
    type: "string",
    secret: true,
    description: "PingID's properties file in base64; its keys are never shown.",
  },
} as const;

const REQUIRED = ["use_base64_key", "token", "org_alias", "idp_url"];
const SHOWN = ["org_alias", "idp_url", "admin_url", "authenticator_url"];
const APPROVED = 200;

export const pingid: MfaProvider<typeof FIELDS> = {
  title: "PingID",
  fields: FIELDS,
  problem({ settings_file_base64: file }) {
    const property = propertiesOf(file);
    const missing = REQUIRED.find((name) => property(name) === "");
    if (missing !== undefined) return `the settings file has no ${missing}`;
    // A signed response does not name its request, so only TLS keeps it from being replayed.
    return parseHttpUrl(property("idp_url"))?.protocol === "https:" ? undefined : "idp_url must be an https URL";
  },
  shown({ settings_file_base64: file }) {
    const property = propertiesOf(file);
    const use_signature = !/^(?:0|f|false)$/i.test(property("use_signature"));
    return { ...Object.fromEntries(SHOWN.map((name) => [name, property(name)])), use_signature };
  },
  async approves({ settings_file_base64: file }, { username, clock, signal }) {
    const { CompactSign } = await import("jose/jws/compact/sign");
    const { compactVerify } = await import("jose/jws/compact/verify");
    const property = propertiesOf(file);
    const [key, token, orgAlias] = [
      Buffer.from(property("use_base64_key"), "base64"),
      property("token"),
      property("org_alias"),
    ];
    const timestamp = new Date(clock.wallMs()).toISOString().replace("T", " ").replace("Z", "");
    const message = {
      reqHeader: { locale: "en", orgAlias, secretKey: token, timestamp, version: "4.9" },
      reqBody: { spAlias: "web", userName: username, authType: "CONFIRM" },
    };
    const body = await new CompactSign(utf8(JSON.stringify(message)))
      .setProtectedHeader({ alg: "HS256", org_alias: orgAlias, token })
      .sign(key);
    const url = `${property("idp_url")}/rest/4/authonline/do`;
    const response = await sendHttp({
      method: "POST",
      url,
      headers: { "content-type": "application/json" },
      body,
      signal,
    });
    try {
      const { payload } = await compactVerify(response.body, key, { algorithms: ["HS256"] });
      return parseJson(payload).root.at("responseBody", "errorId")?.asInteger() === APPROVED;
    } catch {
      throw providerFailure(url, `status ${response.status} without a valid signature: check the settings file`);
    }
  },
};

/** Reads Java's `name=value` lines, in which a backslash escapes a character. A missing property is empty. */
function propertiesOf(base64: string): (name: string) => string {
  const lines = Buffer.from(base64, "base64")
    .toString()
    .matchAll(/^(\w+) *=(.*)$/gm);
  const values = new Map([...lines].map(([, name, value = ""]) => [name, value.trim().replace(/\\(.)/g, "$1")]));
  return (name) => values.get(name) ?? "";
}
