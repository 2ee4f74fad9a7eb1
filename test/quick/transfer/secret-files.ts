/** Files that an operator gives to a server, and that no read shows. */

export const PING_SETTINGS: string = `use_base64_key=${btoa("key")}
use_signature=true
token=t
org_alias=org
${["idp_url", "admin_url", "authenticator_url"].map((name) => `${name}=https://127.0.0.1:1`).join("\n")}`;

/** A keytab with one key of 16 zero bytes for the principal `a@R`. */
export const KEYTAB: Buffer = Buffer.from(
  `0502 00000025 0001 000152 000161 00000001 00000000 01 0011 0010${"00".repeat(16)}`.replaceAll(" ", ""),
  "hex",
);
