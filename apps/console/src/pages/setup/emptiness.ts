/** Tells whether a mount still needs its set-up. */
import { orMissing, read, request } from "../../api/request.ts";
import { ENTRIES, type SetupName } from "./catalog.ts";

/** `mount` is an API path with its final slash. Throws `ApiError` if the token may not look. */
export async function isEmpty(name: SetupName, mount: string): Promise<boolean> {
  const sign = ENTRIES.find((entry) => entry.name === name)?.result;
  if (sign !== undefined) return (await orMissing(request({ operation: sign[0], path: mount + sign[1] }))) === null;
  // The ldap method shows its defaults until it is configured.
  const config = await orMissing(read<{ url: string; userdn: string }>(`${mount}config`));
  return config === null || (config.userdn === "" && config.url === "ldap://127.0.0.1");
}
