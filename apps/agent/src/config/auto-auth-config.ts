/** The `auto_auth` block: one login method, and the files that receive the token. */

import { MACHINE_LOGINS, type SecretSource } from "@strongroom/delivery";
import { MODE } from "@strongroom/os";
import type { Section } from "./section.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

export interface TlsFiles {
  readonly caCert: string | undefined;
  readonly clientCert: string | undefined;
  readonly clientKey: string | undefined;
}

/** A login in the terms of `LOGIN_TYPES`. */
interface Credentials {
  readonly type: string;
  readonly values: Readonly<Record<string, SecretSource | undefined>>;
  /** The client certificate of the type `cert`. */
  readonly tls?: TlsFiles;
}

export interface MethodConfig {
  readonly credentials: Credentials;
  /** The path below `auth/`. */
  readonly mount: string;
  readonly namespace: string | undefined;
  readonly wrapTtlSeconds: number | undefined;
  readonly backoff: { readonly minMs: number; readonly maxMs: number };
  readonly exitsOnError: boolean;
}

export interface SinkEncryption {
  readonly publicKeyFile: string;
  readonly derivesKey: boolean;
  readonly aad: string;
}

export interface SinkConfig {
  readonly path: string;
  readonly mode: number;
  readonly user: string | undefined;
  readonly group: string | undefined;
  readonly wrapTtlSeconds: number | undefined;
  readonly encryption: SinkEncryption | undefined;
}

export interface AutoAuthConfig {
  readonly method: MethodConfig;
  readonly sinks: readonly SinkConfig[];
  readonly revokesOnShutdown: boolean;
  /** True if a replaced JWT or client certificate causes a login at once. */
  readonly followsCredentials: boolean;
}

/** Stands for a missing method, so that the other blocks can be checked. */
const NO_METHOD: MethodConfig = {
  credentials: { type: "", values: {} },
  mount: "",
  namespace: undefined,
  wrapTtlSeconds: undefined,
  backoff: { minMs: 0, maxMs: 0 },
  exitsOnError: false,
};

export function readAutoAuth(section: Section, environment: Environment): AutoAuthConfig {
  const [method = NO_METHOD, second] = section.typed("method", readMethod);
  if (method === NO_METHOD || second !== undefined) section.fail("needs exactly one method");
  const sinksOf = (parent: Section): SinkConfig[] =>
    parent.typed("sink", (sink, type) => readSink(sink, type, environment));
  const sinks = [...sinksOf(section), ...section.each("sinks", sinksOf).flat()];
  if (method.wrapTtlSeconds !== undefined && (sinks.length !== 1 || sinks[0]?.wrapTtlSeconds !== undefined)) {
    section.fail("needs exactly one sink, without wrap_ttl, because its method has wrap_ttl");
  }
  const at = section.at("enable_reauth_on_new_credentials");
  const followsCredentials = section.boolean("enable_reauth_on_new_credentials") ?? false;
  if (
    followsCredentials &&
    (["aws", "gcp", "azure"].includes(method.credentials.type) || method.wrapTtlSeconds !== undefined)
  ) {
    section.report("enable_reauth_on_new_credentials is not supported with aws, gcp, azure or a method's wrap_ttl", at);
  }
  return { method, sinks, followsCredentials, revokesOnShutdown: section.boolean("revoke_on_shutdown") ?? false };
}

function readMethod(section: Section, type: string): MethodConfig {
  const credentials = section.merged("config", (config) => readCredentials(config, type));
  const minMs = section.delayMs("min_backoff") ?? 1000;
  const maxMs = section.delayMs("max_backoff") ?? Math.max(minMs, 300_000);
  if (minMs > maxMs) section.fail("has a min_backoff above its max_backoff");
  const wrapTtlSeconds = readWrapTtl(section);
  if (wrapTtlSeconds !== undefined && type === "token_file") section.fail("cannot wrap: give its sink wrap_ttl");
  const segments = (section.text("mount_path") ?? type).split("/").filter((segment) => segment !== "");
  return {
    credentials,
    mount: segments.slice(segments[0] === "auth" && segments.length > 1 ? 1 : 0).join("/"),
    namespace: section.text("namespace"),
    wrapTtlSeconds,
    backoff: { minMs, maxMs },
    exitsOnError: section.boolean("exit_on_err") ?? false,
  };
}

function readCredentials(config: Section, type: string): Credentials {
  switch (type) {
    case "approle": {
      const roleId = { file: config.required("role_id_file_path") };
      const file = config.text("secret_id_file_path");
      const remove = config.boolean("remove_secret_id_file_after_reading") ?? true;
      const wrappedBy = config.text("secret_id_response_wrapping_path");
      const secretId = file === undefined ? undefined : { file, remove };
      return { type, values: { role_id: roleId, secret_id: secretId, wrapped_by: wrappedBy } };
    }
    case "kubernetes":
      return { type, values: { role: config.required("role"), token_path: config.text("token_path") } };
    case "jwt": {
      // Each login reads the file.
      config.skip("jwt_read_period");
      const [role, file] = [config.text("role"), config.required("path")];
      const removes = config.boolean("remove_jwt_after_reading") ?? true;
      const followsLinks = config.boolean("remove_jwt_follows_symlinks") ?? false;
      return { type, values: { role, jwt: { file, remove: removes && (followsLinks ? "target" : true) } } };
    }
    case "cert":
      // The files are always read again.
      config.skip("reload", "reload_period");
      return { type, values: { name: config.text("name") }, tls: readTlsFiles(config) };
    case "aws":
      return readAws(config);
    case "gcp":
      return readGcp(config);
    case "azure":
      return readAzure(config);
    case "token_file":
      return { type: "token", values: { token: { file: config.required("token_file_path") } } };
    default:
      config.report(
        `method ${JSON.stringify(type)} is not supported: use ${MACHINE_LOGINS.join(", ")} or token_file`,
        config.position,
      );
      config.skipAll();
      return { type, values: {} };
  }
}

export function readTlsFiles(section: Section): TlsFiles {
  const [clientCert, clientKey] = [section.text("client_cert"), section.text("client_key")];
  if ((clientCert === undefined) !== (clientKey === undefined)) section.fail("needs both client_cert and client_key");
  return { caCert: section.text("ca_cert"), clientCert, clientKey };
}

function readAws(config: Section): Credentials {
  const at = config.at("type");
  if ((config.text("type") ?? "iam") !== "iam") config.report('type is not supported unless it is "iam"', at);
  // Each login asks for the current credentials.
  config.skip("credential_poll_interval");
  config.refuse({ nonce: "it belongs to the type ec2" });
  const values = {
    role: config.text("role"),
    region: config.text("region"),
    header_value: config.text("header_value"),
    aws_access_key_id: config.text("access_key"),
    aws_secret_access_key: config.text("secret_key"),
    aws_security_token: config.text("session_token"),
  };
  return { type: "aws", values };
}

function readGcp(config: Section): Credentials {
  const type = config.choice("type", ["gce", "iam"]);
  const [account, credentials] = [config.text("service_account"), config.text("credentials")];
  if (type === "iam" && !account && !credentials)
    config.report('the type "iam" needs service_account or credentials', config.position);
  // The account's email address names its project.
  config.skip("project");
  const signer = { service_account: account, credentials, iam_endpoint: config.text("iam_endpoint") };
  const minutes = config.integer("jwt_exp", 1, 60);
  if (type === "gce" && (credentials || (account ?? "default") !== "default"))
    config.report('the type "gce" logs in as the instance, without service_account or credentials', config.position);
  const values = { role: config.required("role"), jwt_exp: minutes?.toString(), ...(type !== "gce" && signer) };
  return { type: "gcp", values };
}

function readAzure(config: Section): Credentials {
  // The variables of a workload identity and of App Service always count.
  config.skip("authenticate_from_environment");
  const keys = ["resource", "client_id", "object_id", "subscription_id", "resource_group_name"];
  const values = Object.fromEntries(keys.map((key) => [key, config.text(key)]));
  const resource = config.text("scope")?.replace(/\/\.default$/, "") || values["resource"];
  return { type: "azure", values: { ...values, resource, role: config.required("role") } };
}

function readSink(section: Section, type: string, environment: Environment): SinkConfig {
  if (type !== "file") section.fail('is not supported: the only type is "file"');
  const file = section.merged("config", (config) => ({
    path: config.required("path"),
    mode: config.mode("mode") ?? MODE.group,
    user: config.text("owner"),
    group: config.text("group"),
  }));
  return { ...file, wrapTtlSeconds: readWrapTtl(section), encryption: readEncryption(section, environment) };
}

function readEncryption(section: Section, environment: Environment): SinkEncryption | undefined {
  const curve = section.choice("dh_type", ["curve25519"]);
  const publicKeyFile = section.text("dh_path");
  const derivesKey = section.boolean("derive_key") ?? false;
  const [given, variable] = [section.text("aad"), section.text("aad_env_var")];
  if (curve === undefined) {
    if (derivesKey || (publicKeyFile ?? given ?? variable) !== undefined) section.fail("needs dh_type to encrypt");
    return undefined;
  }
  if (publicKeyFile === undefined) return section.fail("needs dh_path with dh_type");
  return { publicKeyFile, derivesKey, aad: (variable === undefined ? given : environment[variable]) ?? "" };
}

function readWrapTtl(section: Section): number | undefined {
  return Math.ceil((section.durationMs("wrap_ttl") ?? 0) / 1000) || undefined;
}
