/** Checks the login that a plugin grants. */
import type { PluginLogin, TokenType } from "@strongroom/logical";
import type { Auth } from "@strongroom/proto/plugins";
import { Networks } from "@strongroom/runtime";
import { check, storedObject } from "./checks.ts";
import { secondsOf } from "./durations.ts";

/** The types of tokens, in the order of their numbers in the protocol. */
export const TOKEN_TYPES: readonly TokenType[] = ["default", "service", "batch", "default-service", "default-batch"];

const MAX_NAME_LENGTH = 1024;
/** Covers the policies, the metadata and the groups together. */
const MAX_LOGIN_BYTES = 512 * 1024;

/** The plugin's choice of a token, an accessor or an entity is not even decoded. */
export function loginOf(auth: Auth): PluginLogin {
  const { alias, leaseOptions } = auth;
  const tokenType = TOKEN_TYPES[auth.tokenType];
  check(tokenType !== undefined, "the login has an unknown type of token");
  check(auth.numUses >= 0n && auth.numUses < 2n ** 31n, "the login's number of uses is out of range");
  check(Networks.parse(auth.boundCidrs) !== undefined, "the login is bound to something that is not a network");
  check(alias?.name !== "", "the login's alias has no name");
  const groupAliases = auth.groupAliases.map(({ name }) => name).filter((name) => name !== "");
  const names = [auth.displayName, alias?.name ?? "", ...groupAliases];
  check(
    names.every((name) => name.length <= MAX_NAME_LENGTH),
    `a name in the login has more than ${MAX_NAME_LENGTH} characters`,
  );
  const login: PluginLogin = {
    displayName: auth.displayName,
    policies: auth.policies,
    noDefaultPolicy: auth.noDefaultPolicy,
    metadata: auth.metadata,
    aliasName: alias?.name ?? "",
    ...(alias && { aliasMetadata: alias.metadata }),
    ...(alias && Object.keys(alias.customMetadata).length > 0 && { aliasCustomMetadata: alias.customMetadata }),
    groupAliases,
    ttlSeconds: secondsOf(leaseOptions?.ttl),
    maxTtlSeconds: secondsOf(leaseOptions?.maxTtl),
    explicitMaxTtlSeconds: secondsOf(auth.explicitMaxTtl),
    periodSeconds: secondsOf(auth.period),
    numUses: Number(auth.numUses),
    boundCidrs: auth.boundCidrs,
    tokenType,
    renewable: leaseOptions?.renewable ?? false,
    internal: { internalData: storedObject(auth.internalData, "the login's internal data") },
  };
  check(
    Buffer.byteLength(JSON.stringify(login)) <= MAX_LOGIN_BYTES,
    `the login has more than ${MAX_LOGIN_BYTES} bytes`,
  );
  return login;
}
