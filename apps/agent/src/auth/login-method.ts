/** Turns the `method` block into a login of `delivery`. */
import { readFileSync } from "node:fs";
import { auth, awsLogin, type LoginMethod } from "@strongroom/delivery";
import type { ClusterConfig } from "../config/agent-config.ts";
import type { AutoAuthConfig, Environment, MethodConfig } from "../config/auto-auth-config.ts";

/**
 * A restarted agent may have used and removed its only secret ID or JWT. The first login then takes the token that the
 * agent left in a sink. If that has ended too, the following logins fail with the name of the missing file.
 */
export function loginMethodOf({ method, sinks }: AutoAuthConfig, environment: Environment): LoginMethod {
  const login = methodOf(method, environment);
  const { credentials } = method;
  const sink = sinks.find(({ wrapTtlSeconds, encryption }) => wrapTtlSeconds === undefined && encryption === undefined);
  const usesUp = "removesFile" in credentials && credentials.removesFile;
  if (!usesUp || sink === undefined || method.wrapTtlSeconds !== undefined) return login;
  let left = textIn(sink.path);
  return async (tools) => {
    const token = left;
    left = undefined;
    try {
      return await login(tools);
    } catch (error) {
      if (token === undefined) throw error;
      return { token };
    }
  };
}

/**
 * Returns a function that tells whether the method's JWT or certificate has been replaced since its last call. A missing
 * file is no replacement, since a login may have removed it.
 */
export function credentialChanges({ credentials }: MethodConfig, cluster: ClusterConfig): () => boolean {
  const certificate = credentials.type === "cert" ? (credentials.clientCert ?? cluster.clientCert) : undefined;
  const file = credentials.type === "jwt" ? credentials.file : certificate;
  if (file === undefined) return () => false;
  let known = textIn(file);
  return () => {
    const previous = known;
    known = textIn(file) ?? known;
    return known !== previous;
  };
}

function methodOf({ credentials, mount }: MethodConfig, environment: Environment): LoginMethod {
  switch (credentials.type) {
    case "approle": {
      const { roleIdFile, secretIdFile, removesFile, wrappedBy } = credentials;
      const secretId = secretIdFile === undefined ? undefined : { file: secretIdFile, remove: removesFile };
      return auth.approle({ mount, roleId: { file: roleIdFile }, secretId, wrappedBy });
    }
    case "kubernetes":
      return auth.kubernetes({ mount, role: credentials.role, jwt: { file: credentials.file } });
    case "jwt": {
      const { role, file, removesFile, followsLinks } = credentials;
      const remove = removesFile && (followsLinks ? "target" : true);
      return auth.jwt({ mount, ...(role !== undefined && { role }), jwt: { file, remove } });
    }
    case "cert":
      return auth.cert({ mount, ...(credentials.name !== undefined && { name: credentials.name }) });
    case "aws":
      return awsLogin({ ...credentials, mount }, environment);
    case "token_file":
      return auth.token({ file: credentials.file });
  }
}

function textIn(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8").trim() || undefined;
  } catch {
    return undefined;
  }
}
