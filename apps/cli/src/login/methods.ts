/** The methods of `strongroom login -method=TYPE`. Each is loaded when it is used. */
import type { LoginMethod } from "./login-method.ts";

interface Entry {
  /** The arguments, for the command's help. */
  readonly usage: string;
  load(): Promise<LoginMethod>;
}

export const LOGIN_METHODS: Readonly<Record<string, Entry>> = {
  approle: {
    usage: "role_id=ID [secret_id=-]",
    load: async () => (await import("./approle.ts")).approleLogin,
  },
  aws: {
    usage: "[role=NAME] [region=REGION] [header_value=ID]",
    load: async () => (await import("./aws.ts")).awsLogin,
  },
  cert: {
    usage: "-client-cert=FILE -client-key=FILE [name=ROLE]",
    load: async () => (await import("./cert.ts")).certLogin,
  },
  jwt: {
    usage: "[role=NAME] [jwt=@FILE]",
    load: async () => (await import("./jwt.ts")).jwtLogin,
  },
  kubernetes: {
    usage: "role=NAME [token_path=FILE | jwt=-]",
    load: async () => (await import("./kubernetes.ts")).kubernetesLogin,
  },
  ldap: {
    usage: "username=NAME [password=-]",
    load: async () => (await import("./password.ts")).passwordLogin,
  },
  oidc: {
    usage: "[role=NAME] [port=8250] [skip_browser=true]",
    load: async () => (await import("./oidc.ts")).oidcLogin,
  },
  radius: {
    usage: "username=NAME [password=-]",
    load: async () => (await import("./password.ts")).passwordLogin,
  },
  userpass: {
    usage: "username=NAME [password=-]",
    load: async () => (await import("./password.ts")).passwordLogin,
  },
};
