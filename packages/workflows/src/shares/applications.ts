/** Gives an application a credential for a folder: a token, or a role of an auth method. */
import { type Api, list, orDenied, read, remove, SharingError, write } from "../api.ts";
import { chooseRole, type RoleChoice } from "./application-roles.ts";
import { holdersOf, policyPath, roleAmong } from "./credentials.ts";
import { type Folder, listPath } from "./folder.ts";
import { folderNotes } from "./folder-check.ts";
import { loginMounts } from "./recipients.ts";
import { servedCredential } from "./served-credential.ts";
import {
  listShareable,
  listShares,
  NAME_PREFIX,
  type Outcome,
  run,
  type Share,
  type Step,
  type StoredShare,
  writing,
} from "./share.ts";
import { sharesWith, type Wish } from "./share-folder.ts";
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

interface Checked {
  readonly shares: readonly StoredShare[];
  /** Those of the role. A token has none. */
  readonly settings: object | undefined;
  readonly folderWarnings: readonly string[];
}

interface MethodEntry {
  readonly title: string;
  /** The type of the auth method. A token needs none. */
  readonly type?: string;
  readonly subject?: { readonly label: string; readonly example: string; readonly pattern: RegExp };
  /** Returns the settings of the role, from the groups of `subject.pattern`. */
  readonly role?: (first: string, second: string | undefined) => object;
  /** The file to which the job of the guide on pipelines writes its JWT. */
  readonly jwtFile?: string;
}

const PIPELINE = { role_type: "jwt", bound_audiences: "strongroom", token_ttl: "10m", token_max_ttl: "1h" };

/** The roles are those of the guides on AppRole, Kubernetes and pipelines. */
export const METHODS: Readonly<Record<Method, MethodEntry>> = {
  token: { title: "Token" },
  approle: { title: "AppRole", type: "approle", role: () => ({ token_ttl: "1h", token_max_ttl: "24h" }) },
  kubernetes: {
    title: "Kubernetes",
    type: "kubernetes",
    subject: { label: "Namespace and service account", example: "shop/web", pattern: /^([a-z0-9-]+)\/([a-z0-9.-]+)$/ },
    role: (namespace, account) => ({
      bound_service_account_namespaces: namespace,
      bound_service_account_names: account,
      token_ttl: "20m",
    }),
  },
  github: {
    title: "GitHub Actions",
    type: "jwt",
    subject: { label: "Repository ID and branch", example: "4711@main", pattern: /^(\d+)(?:@([\w./-]+))?$/ },
    role: (id, branch = "main") => ({
      ...PIPELINE,
      user_claim: "repository_id",
      bound_claims: { repository_id: id, ref: `refs/heads/${branch}`, event_name: ["push", "workflow_dispatch"] },
      claim_mappings: { run_id: "run_id" },
    }),
    jwtFile: '"$RUNNER_TEMP/jwt"',
  },
  gitlab: {
    title: "GitLab CI",
    type: "jwt",
    subject: { label: "Project ID", example: "4711", pattern: /^(\d+)$/ },
    role: (id) => ({
      ...PIPELINE,
      user_claim: "project_id",
      bound_claims: { project_id: id, ref_type: "branch", ref_protected: "true" },
      claim_mappings: { job_id: "job_id" },
    }),
    jwtFile: '"$jwt"',
  },
};

/** The server gives a token less if its maximum is shorter. */
const TOKEN_TTL_SECONDS = 366 * 86_400;
const NAME = /^[a-z0-9](?:[a-z0-9-]{0,62}[a-z0-9])?$/;
const CLOCK_SKEW_MS = 300_000;
/** An application has no other policy, not even `default`. */
const POLICY = `# An application holds this policy, and a folder is shared with it.
path "auth/token/lookup-self" { capabilities = ["read"] }
path "auth/token/renew-self" { capabilities = ["update"] }
path "auth/token/revoke-self" { capabilities = ["update"] }
`;

/**
 * A repeated call issues a further credential or admits a further subject, and leaves the earlier ones alone. The share has no end
 * of its own: a token has its own, and the roles of an application end with its policy. Throws `SharingError`.
 */
export async function shareWithApplication(api: Api, wish: ApplicationWish): Promise<Application> {
  const { folder, name } = wish;
  const listing = await listShareable(api, folder.path);
  if (!NAME.test(name))
    throw new SharingError("The name of an application has small letters, digits and hyphens, such as shop-web.");
  const settings = settingsOf(wish);
  const folderWarnings = await folderNotes(api, folder);
  if (listing.writes_policies === false) {
    const { mount, notes, ...served } = await servedCredential(api, wish);
    const more = wish.plans ? [] : await subfolderNotes(api, folder);
    const command = wish.plans ? "" : commandOf({ ...wish, mount }, served.credential);
    return { ...served, command, notes: [...notes, ...folderWarnings, ...gateNotes(wish, listing.shares), ...more] };
  }
  return await connectWithOwnRights(api, wish, { shares: listing.shares, settings, folderWarnings });
}

async function connectWithOwnRights(
  api: Api,
  wish: ApplicationWish,
  { shares, settings, folderWarnings }: Checked,
): Promise<Application> {
  const { folder, name, method } = wish;
  const mount = `auth/${(wish.mount ?? method).replace(/^auth\/|\/$/g, "")}/`;
  const { share, otherShares } = await shareOf(api, wish, shares, settings && mount);
  const policy = share.to.id;
  const isEnabled = settings === undefined || (await hasMount(api, method, mount));
  const role = settings && (await chooseRole(api, { mount, name, policy, settings }));
  const rolePath = `${mount}role/${role?.name}`;
  const given = writing(api, share, { merge: true });
  const stored = await run([await policyWrite(api, wish, policy, role), given], wish);
  const steps = [
    ...stored.steps,
    ...(isEnabled ? [] : [`Enable ${mount}`]),
    role === undefined
      ? `Create the token ${tokenName(name)}`
      : `${role.state === "own" ? "Keep" : "Write"} the role ${rolePath}`,
  ];
  const notes = [...stored.notes, ...folderWarnings];
  if (otherShares > 0) notes.push(`${name} has further shares, which this credential gets too.`);
  notes.push(...gateNotes(wish, shares));
  if (wish.plans) return { steps, notes, credential: {}, command: "", ttlSeconds: wish.ttlSeconds };
  const more = await subfolderNotes(api, folder);
  const result = (credential: Application["credential"], ttlSeconds: number | undefined): Application => {
    const login = { name: role?.name ?? name, mount: mount.slice("auth/".length, -1) };
    return {
      steps,
      notes: [...notes, ...more],
      credential,
      command: commandOf({ ...wish, ...login }, credential),
      ttlSeconds,
    };
  };
  const asked = wish.ttlSeconds ?? 0;
  if (role === undefined) {
    const body = {
      policies: [policy],
      no_default_policy: true,
      display_name: name,
      ttl: asked || TOKEN_TTL_SECONDS,
      // The policy lasts, so only this stops a token that renews itself.
      explicit_max_ttl: asked,
    };
    const { auth } = await write(api, "auth/token/create-orphan", body);
    if (!auth) throw new SharingError("The server has created no token.");
    return result({ token: auth.client_token }, auth.lease_duration);
  }
  if (!isEnabled) await write(api, `sys/${mount.slice(0, -1)}`, { type: METHODS[method].type });
  if (role.state === "stray") await remove(api, rolePath);
  if (role.state !== "own")
    await write(api, rolePath, { ...settings, token_policies: [policy], token_no_default_policy: true });
  if (method !== "approle") return result({}, wish.ttlSeconds);
  const ids = await read<{ role_id: string }>(api, `${rolePath}/role-id`);
  const { data } = await write<{ secret_id: string }>(api, `${rolePath}/secret-id`, { ttl: asked });
  return result({ role_id: ids?.role_id ?? "", secret_id: data?.secret_id ?? "" }, wish.ttlSeconds);
}

function gateNotes({ role }: ApplicationWish, shares: readonly StoredShare[]): readonly string[] {
  const gated = role === "editor" ? shares.find((each) => each.role === "approver") : undefined;
  return gated ? [`An application cannot ask for approval, so it cannot write in ${gated.folder}.`] : [];
}

/** Returns the step that writes the application's policy. Throws `SharingError` if its new end would change an earlier login. */
async function policyWrite(
  api: Api,
  { name, ttlSeconds = 0 }: ApplicationWish,
  policy: string,
  role: RoleChoice | undefined,
): Promise<Step> {
  const stored = await read<{ policy: string; expiration?: string }>(api, policyPath(policy));
  const ttl = role === undefined ? 0 : ttlSeconds;
  const endMs = Date.parse(stored?.expiration ?? "") || Infinity;
  if (stored && ttl > 0 && endMs > api.nowMs() + 1000 * ttl + CLOCK_SKEW_MS)
    throw new SharingError(`That time would also end the earlier credentials of ${name}. Choose another name.`);
  if (role?.hasOthers && role.state !== "own" && endMs < Infinity)
    throw new SharingError(
      `The access of ${name} has an end, which a further subject would change. Choose another name.`,
    );
  // The margin for the clocks must not take a minute from the earlier credentials.
  const end = stored && ttl > 0 && endMs > api.nowMs() + 1000 * ttl ? { expiration: stored.expiration } : { ttl };
  const body = { policy: stored?.policy ?? POLICY, ...end };
  return { text: `Write a policy for ${name}`, run: async () => void (await write(api, policyPath(policy), body)) };
}

/** Returns the display name of an application's tokens. */
export function tokenName(application: string): string {
  return `token-${application}`;
}

/** Returns the settings of the application's role, or undefined for a token. */
function settingsOf({ method, subject = "", mount }: ApplicationWish): object | undefined {
  const { title, subject: format, role } = METHODS[method];
  if (format === undefined && subject !== "") throw new SharingError(`The method ${title} takes no subject.`);
  if (mount !== undefined && (role === undefined || !/^\w[\w./-]*$/.test(mount))) {
    throw new SharingError(
      role === undefined ? "A token needs no auth method." : "The path of the auth method is not valid.",
    );
  }
  const [, first = "", second] = format?.pattern.exec(subject) ?? [];
  if (format !== undefined && first === "")
    throw new SharingError(`${title} needs a subject. ${format.label}: such as ${format.example}.`);
  return role?.(first, second);
}

/** `mount` is undefined for a token. `otherShares` counts those that the application has beside this one. */
async function shareOf(
  api: Api,
  { folder, name, role }: ApplicationWish,
  shares: readonly StoredShare[],
  mount: string | undefined,
): Promise<{ readonly share: Share; readonly otherShares: number }> {
  const own = sharesWith(shares, folder, { kind: "application", id: "", name }).filter(
    ({ state }) => state !== "deleted",
  );
  const known = own.find((each) => each.role === role) ?? own[0];
  if (known === undefined) {
    // The name is random, so that no later share revives the credentials of an earlier one.
    const id = `${NAME_PREFIX}${name}-${role}-${api.randomId().slice(-8).toLowerCase()}`;
    return { share: { folder: folder.path, role, to: { kind: "application", id, name } }, otherShares: 0 };
  }
  if (known.role !== role)
    throw new SharingError(
      `The application ${name} is ${known.role} of ${folder.path}. To change that for all its credentials: ` +
        `strongroom kv share ${shellWord(folder.path)} application:${name} ${role}`,
    );
  const holders = await holdersOf(api, known.to.id);
  if (holders.length > 0 && roleAmong(holders)?.replace(/role\/[^/]+$/, "") !== mount)
    throw new SharingError(
      `The application ${name} has another login for ${folder.path}. End that access first, or choose another name.`,
    );
  const { found } = await listShares(api, folder.path, { find: `policy:${known.to.id}` });
  return { share: known, otherShares: (found?.shares ?? 1) - 1 };
}

/** Only AppRole works without settings, so no other method is enabled here. */
async function hasMount(api: Api, method: Method, mount: string): Promise<boolean> {
  const { title, type } = METHODS[method];
  const found = (await loginMounts(api)).find(({ path }) => path === mount);
  if (found?.type === type || (found === undefined && method === "approle")) return found !== undefined;
  throw new SharingError(
    `No ${type} auth method is at ${mount}. Set up the login for ${title} first, or name its path.`,
  );
}

async function subfolderNotes(api: Api, folder: Folder): Promise<readonly string[]> {
  const names = [...((await list(api, listPath(folder)).catch(orDenied))?.keys() ?? [])];
  return names.some((name) => name.endsWith("/"))
    ? ["The line leaves out subfolders. Add those that the program needs."]
    : [];
}

/** No secret is an argument of a program, where the list of processes would show it. */
function commandOf(wish: ApplicationWish, credential: Application["credential"]): string {
  const { name, method, mount = method, environment } = wish;
  const { type, jwtFile } = METHODS[method];
  const { token, role_id: roleId, secret_id: secretId } = credential;
  const variables = Object.entries({ ...environment, ...(token && { VAULT_TOKEN: token }) });
  const file = `${name}.secret-id`;
  const login =
    secretId === undefined
      ? [`-login=role=${name}`]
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
