/** The login methods of the commands, the agent and the Kubernetes programs, by their type. */
import { auth, type LoginMethod, type SecretSource } from "@strongroom/client/http";
import { present } from "@strongroom/runtime";

/** The settings of a login, under the keys of its type. */
export interface LoginSettings {
  /** The method's path below `auth/`. Default: its type. */
  readonly mount?: string | undefined;
  readonly values: Readonly<Record<string, SecretSource | undefined>>;
  readonly environment: NodeJS.ProcessEnv;
  /** Returns the error for a key that the type needs, in the words of the caller's flags or file. */
  missing(key: string): Error;
}

interface Given extends Pick<LoginSettings, "environment"> {
  readonly mount: string;
  readonly text: (key: string) => string | undefined;
  readonly source: (key: string) => SecretSource | undefined;
  /** Throws if the key is missing or empty. */
  readonly required: (key: string) => SecretSource;
}

export interface LoginType {
  /** The arguments of `strongroom login`, for its help. */
  readonly usage: string;
  /**
   * Set if a machine can log in this way by itself. These are the keys of the agent's `config` block that an annotation of a
   * pod may set.
   */
  readonly agentKeys?: { readonly required: readonly string[]; readonly optional: readonly string[] };
  /** The keys whose values are plain text. */
  readonly names: readonly string[];
  /** The keys whose values may come from a file, which each login reads again. */
  readonly credentials: readonly string[];
  /** The type obtains its credential by itself if none is given. */
  readonly findsCredential?: true;
  create(given: Given): LoginMethod;
}

const PASSWORD: LoginType = {
  usage: "username=NAME [password=-]",
  names: ["username"],
  credentials: ["password"],
  create({ mount, text, required }) {
    required("username");
    return auth.userpass({ mount, username: text("username") ?? "", password: required("password") });
  },
};

export const LOGIN_TYPES: Readonly<Record<string, LoginType>> = {
  approle: {
    usage: "role_id=ID [secret_id=-]",
    agentKeys: {
      required: ["role_id_file_path"],
      optional: ["secret_id_file_path", "remove_secret_id_file_after_reading", "secret_id_response_wrapping_path"],
    },
    names: ["wrapped_by"],
    credentials: ["role_id", "secret_id"],
    create: ({ mount, text, source, required }) =>
      auth.approle({
        mount,
        roleId: required("role_id"),
        secretId: source("secret_id"),
        wrappedBy: text("wrapped_by"),
      }),
  },
  aws: {
    usage: "[role=NAME] [region=REGION] [header_value=ID]",
    agentKeys: { required: [], optional: ["role", "type", "region", "header_value"] },
    names: ["role", "region", "header_value"],
    credentials: [],
    create({ mount, text, environment }) {
      // The three keys of a credential are not listed: with `run` they would stay in the list of processes.
      const [role, region, headerValue] = [text("role"), text("region"), text("header_value")];
      const [accessKey, secretKey] = [text("aws_access_key_id"), text("aws_secret_access_key")];
      const sessionToken = text("aws_security_token");
      return auth.aws({ mount, role, region, headerValue, accessKey, secretKey, sessionToken, environment });
    },
  },
  azure: {
    usage: "role=NAME [resource=URL] [client_id=ID]",
    agentKeys: {
      required: ["role"],
      optional: [
        "resource",
        "client_id",
        "object_id",
        "scope",
        "authenticate_from_environment",
        "subscription_id",
        "resource_group_name",
      ],
    },
    names: ["role", "resource", "client_id", "object_id", "subscription_id", "resource_group_name"],
    credentials: ["jwt"],
    findsCredential: true,
    create({ mount, text, source, required, environment }) {
      required("role");
      return auth.azure({
        mount,
        environment,
        role: text("role") ?? "",
        jwt: source("jwt"),
        resource: text("resource"),
        clientId: text("client_id"),
        objectId: text("object_id"),
        subscriptionId: text("subscription_id"),
        resourceGroupName: text("resource_group_name"),
      });
    },
  },
  cert: {
    usage: "-client-cert=FILE -client-key=FILE [name=ROLE]",
    agentKeys: { required: [], optional: ["name", "ca_cert", "client_cert", "client_key"] },
    names: ["name"],
    credentials: [],
    create: ({ mount, text }) => auth.cert({ mount, name: text("name") ?? "" }),
  },
  gcp: {
    usage: "role=NAME [service_account=EMAIL]",
    agentKeys: { required: ["role"], optional: ["type", "service_account", "jwt_exp", "iam_endpoint"] },
    names: ["role", "service_account", "jwt_exp", "iam_endpoint"],
    credentials: ["credentials", "jwt"],
    findsCredential: true,
    create({ mount, text, source, required, environment }) {
      required("role");
      const minutes = text("jwt_exp");
      return auth.gcp({
        mount,
        environment,
        role: text("role") ?? "",
        jwt: source("jwt"),
        credentials: source("credentials"),
        serviceAccount: text("service_account"),
        jwtLifetimeSeconds: minutes ? 60 * Number(minutes) : undefined,
        iamEndpoint: text("iam_endpoint"),
      });
    },
  },
  github: {
    usage: "[token=-]",
    names: [],
    credentials: ["token"],
    create: ({ mount, required }) => auth.github({ mount, token: required("token") }),
  },
  jwt: {
    usage: "[role=NAME] [jwt=@FILE]",
    agentKeys: { required: ["path"], optional: ["role", "remove_jwt_after_reading", "remove_jwt_follows_symlinks"] },
    names: ["role"],
    credentials: ["jwt"],
    create: ({ mount, text, required }) => auth.jwt({ mount, role: text("role") ?? "", jwt: required("jwt") }),
  },
  kubernetes: {
    usage: "role=NAME [token_path=FILE | jwt=-]",
    agentKeys: { required: ["role"], optional: ["token_path"] },
    names: ["role", "token_path"],
    credentials: ["jwt"],
    findsCredential: true,
    create({ mount, text, source, required }) {
      required("role");
      const file = text("token_path");
      const jwt = source("jwt") ?? (file === undefined ? undefined : { file });
      return auth.kubernetes({ mount, role: text("role") ?? "", ...(jwt !== undefined && { jwt }) });
    },
  },
  ldap: PASSWORD,
  okta: { ...PASSWORD, usage: `${PASSWORD.usage} [totp=CODE]` },
  radius: PASSWORD,
  token: { usage: "", names: [], credentials: ["token"], create: ({ required }) => auth.token(required("token")) },
  userpass: PASSWORD,
};

/** The types with which a machine logs in by itself, besides `token`. */
export const MACHINE_LOGINS: readonly string[] = Object.keys(LOGIN_TYPES).filter(
  (type) => LOGIN_TYPES[type]?.agentKeys,
);

/** Returns the login of a type in `LOGIN_TYPES`. Throws the error of `missing`. */
export function loginOf(type: string, settings: LoginSettings): LoginMethod {
  const { mount = type, values, environment } = settings;
  const source = (key: string): SecretSource | undefined => values[key];
  const text = (key: string): string | undefined => (typeof values[key] === "string" ? values[key] : undefined);
  const required = (key: string): SecretSource => {
    const value = source(key);
    if (!value) throw settings.missing(key);
    return value;
  };
  return present(LOGIN_TYPES[type], "the caller has checked the type").create({
    mount,
    environment,
    text,
    source,
    required,
  });
}
