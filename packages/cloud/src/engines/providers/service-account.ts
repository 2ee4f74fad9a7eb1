/** The key file of a service account of Google. */
import { invalidField } from "@strongroom/logical";
import { parseObject, textOf } from "@strongroom/network";

type KeyMember = "client_email" | "client_id" | "private_key" | "private_key_id" | "project_id" | "token_uri" | "type";

/**
 * Takes only the key and its names from a credentials file. Google's other kinds of file name files, programs and addresses
 * that the node would use with its own rights. Returns undefined for those.
 */
export function keyFileOf(text: string): Readonly<Record<KeyMember, string>> | undefined {
  const file = parseObject(Buffer.from(text));
  const { type, client_email, private_key, token_uri = "https://oauth2.googleapis.com/token" } = file;
  const isComplete =
    typeof client_email === "string" && typeof private_key === "string" && typeof token_uri === "string";
  if (type !== "service_account" || !isComplete) return undefined;
  return {
    type,
    client_email,
    private_key,
    token_uri,
    client_id: textOf(file["client_id"]),
    private_key_id: textOf(file["private_key_id"]),
    project_id: textOf(file["project_id"]),
  };
}

/** Works like `keyFileOf`, but throws `LogicalError`. */
export function serviceAccountOf(text: string): Readonly<Record<KeyMember, string>> {
  const file = keyFileOf(text);
  if (file === undefined) throw invalidField("credentials must be the JSON key file of a service account");
  return file;
}
