/** Has the server give an application a credential for a folder: a token, or a role of an auth method. */
import { type Api, hasCapability, list, orDenied, SharingError, write } from "../api.ts";
import { checkPlan } from "../plan-check.ts";
import { type Folder, listPath } from "./folder.ts";
import { folderNotes } from "./folder-check.ts";
import { loginMounts } from "./recipients.ts";
import { described, listShareable, type Outcome, type StoredShare } from "./share.ts";
import type { Wish } from "./share-folder.ts";
import { shellWord } from "./shell-word.ts";

export type Method = "token" | "approle" | "kubernetes" | "github" | "gitlab";

export interface ApplicationWish extends Wish {
  readonly method: Method;
  /** The path of the auth method below `auth/`. Default: the name of the method. */
  readonly mount?: string | undefined;
  /** Who may log in; see `METHODS`. */
  readonly subject?: string | undefined;
  /** The variables with which the command reaches the folder's namespace, such as `VAULT_ADDR`. */
  readonly environment: Readonly<Record<string, string>>;
}

export interface Application extends Outcome {
  /** The secret, if there is one, under the name of its field. A plan has none. */
  readonly credential: Readonly<Partial<Record<"token" | "role_id" | "secret_id", string>>>;
  /** The line of a POSIX shell that starts PROGRAM with the folder's secrets. It contains the credential. */
  readonly command: string;
  /** The time for which the credential works; undefined if it has no end. */
  readonly ttlSeconds: number | undefined;
}

interface MethodEntry {
  readonly title: string;
  /** The type of the auth method. A token needs none. */
  readonly type?: string;
  readonly subject?: { readonly label: string; readonly example: string };
  /** The file to which the job of the guide on pipelines writes its JWT. */
  readonly jwtFile?: string;
}

interface Issued {
  readonly role?: string;
  readonly role_id?: string;
  readonly secret_id?: string;
  readonly ttl: number;
}

export const METHODS: Readonly<Record<Method, MethodEntry>> = {
  token: { title: "Token" },
  approle: { title: "AppRole", type: "approle" },
  kubernetes: {
    title: "Kubernetes",
    type: "kubernetes",
    subject: { label: "Namespace and service account", example: "shop/web" },
  },
  github: {
    title: "GitHub Actions",
    type: "jwt",
    subject: { label: "Repository ID and branch", example: "4711@main" },
    jwtFile: '"$RUNNER_TEMP/jwt"',
  },
  gitlab: { title: "GitLab CI", type: "jwt", subject: { label: "Project ID", example: "4711" }, jwtFile: '"$jwt"' },
};

const NAME = /^[a-z0-9](?:[a-z0-9-]{0,62}[a-z0-9])?$/;

/** A repeated call issues a further credential or admits a further subject, and leaves the earlier ones alone. Throws `SharingError`. */
export async function shareWithApplication(api: Api, wish: ApplicationWish): Promise<Application> {
  const { folder, name, role, method, subject, ttlSeconds } = wish;
  const { shares, credentials = [] } = await listShareable(api, folder.path);
  checkWish(wish);
  if (!credentials.includes(method))
    throw new SharingError("This server cannot make the credential. Upgrade it, or use the command of its release.");
  const notes = [...(await folderNotes(api, folder)), ...gateNotes(wish, shares)];
  const mount = (wish.mount ?? method).replace(/^auth\/|\/$/g, "");
  const enables = await mustEnable(api, method, mount);
  const steps = [
    ...(enables ? [`Enable auth/${mount}/`] : []),
    `Add ${described({ folder: folder.path, role, to: { kind: "application", id: "", name } })}`,
    method === "token" ? `Create the token ${tokenName(name)}` : `Give ${name} a role in auth/${mount}/`,
  ];
  const path = `sys/shares/${folder.path}${role}:application:${name}`;
  const body = { credential: method, ...(method !== "token" && { auth_path: mount }), subject, ttl: ttlSeconds ?? 0 };
  const enabling = { operation: "update", path: `sys/auth/${mount}`, body: { type: METHODS[method].type } } as const;
  if (wish.plans) {
    // The server cannot try a role of an auth method that does not exist yet.
    await checkPlan(api, [...(enables ? [enabling] : []), { operation: "update", path, body }], {
      rehearses: !enables,
    });
    return { steps, notes, credential: {}, command: "", ttlSeconds };
  }
  if (enables) await write(api, enabling.path, enabling.body);
  notes.push(...(await subfolderNotes(api, folder)));
  const reply = await write<Issued>(api, path, body);
  const { role: login = name, role_id, secret_id, ttl = 0 } = reply.data ?? {};
  const credential = {
    ...(reply.auth && { token: reply.auth.client_token }),
    ...(role_id && secret_id && { role_id, secret_id }),
  };
  return {
    steps,
    notes: [...(reply.warnings ?? []), ...notes],
    credential,
    command: commandOf({ ...wish, mount }, login, credential),
    ttlSeconds: ttl || undefined,
  };
}

/** Returns the display name of an application's tokens. */
export function tokenName(application: string): string {
  return `token-${application}`;
}

/** The server checks the notation of a subject. */
function checkWish({ name, method, subject = "", mount }: ApplicationWish): void {
  const { title, type, subject: format } = METHODS[method];
  if (!NAME.test(name))
    throw new SharingError("The name of an application has small letters, digits and hyphens, such as shop-web.");
  if (format === undefined && subject !== "") throw new SharingError(`The method ${title} takes no subject.`);
  if (format !== undefined && subject === "")
    throw new SharingError(`${title} needs a subject. ${format.label}: such as ${format.example}.`);
  if (mount === undefined) return;
  if (type === undefined) throw new SharingError("A token needs no auth method.");
  if (!/^\w[\w./-]*$/.test(mount)) throw new SharingError("The path of the auth method is not valid.");
}

/** Only AppRole works without settings, so no other method is enabled here. A client sees only the methods that it has rights to. */
async function mustEnable(api: Api, method: Method, mount: string): Promise<boolean> {
  if (method !== "approle") return false;
  const visible = (await loginMounts(api).catch(orDenied)) ?? [];
  if (visible.some(({ path }) => path === `auth/${mount}/`)) return false;
  return await hasCapability(api, `sys/auth/${mount}`, "sudo");
}

/** An approval needs an entity, which only a login has. */
function gateNotes({ role, method }: ApplicationWish, shares: readonly StoredShare[]): readonly string[] {
  const gated = role === "editor" && method === "token" ? shares.find((each) => each.role === "approver") : undefined;
  return gated
    ? [
        `A token cannot ask for approval of its changes in ${gated.folder}. An application that logs in can, and \`kv protect -direct\` lets either write without it.`,
      ]
    : [];
}

async function subfolderNotes(api: Api, folder: Folder): Promise<readonly string[]> {
  const names = [...((await list(api, listPath(folder)).catch(orDenied))?.keys() ?? [])];
  return names.some((name) => name.endsWith("/"))
    ? ["The line leaves out subfolders. Add those that the program needs."]
    : [];
}

/** No secret is an argument of a program, where the list of processes would show it. */
function commandOf(wish: ApplicationWish, role: string, credential: Application["credential"]): string {
  const { name, method, mount = method, environment } = wish;
  const { type, jwtFile } = METHODS[method];
  const { token, role_id: roleId, secret_id: secretId } = credential;
  const variables = Object.entries({ ...environment, ...(token && { VAULT_TOKEN: token }) });
  const file = `${name}.secret-id`;
  const login =
    secretId === undefined
      ? [`-login=role=${role}`]
      : [`-login=role_id=${shellWord(roleId ?? "")}`, `-login=secret_id=@${file}`];
  return [
    ...(secretId === undefined ? [] : [`(umask 077; echo ${shellWord(secretId)} > ${file}) &&`]),
    ...variables.map(([key, value]) => `${key}=${shellWord(value)}`),
    "strongroom run",
    ...(type === undefined
      ? []
      : [`-method=${type}`, ...(mount === type ? [] : [`-path=${shellWord(mount)}`]), ...login]),
    ...(jwtFile === undefined ? [] : [`-login=jwt=@${jwtFile}`, "-mask"]),
    shellWord(wish.folder.path),
    "-- PROGRAM",
  ].join(" ");
}
