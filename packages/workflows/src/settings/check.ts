/** Finds the open settings of Strongroom, Vault or OpenBao by the rules of the catalogue. It only reads and lists. */
import {
  type BackendEntry,
  backendOf,
  CATALOGUE,
  isOpen,
  type OpenSetting,
  objectPaths,
  type RouteEntry,
  rulesOf,
} from "@strongroom/catalogue";
import { type Verdict, verdictOf } from "@strongroom/runtime/verdict";
import type { Api } from "../api.ts";
import { type MendCommand, mendCommand, type OpenRead } from "./mend-command.ts";

type Members = Readonly<Record<string, unknown>>;

export interface CheckOptions {
  readonly isVault: boolean;
  /** The requests go to a namespace below the root. */
  readonly inNamespace: boolean;
  /** The flags with which the commands reach the same server and namespace. */
  readonly flags: readonly string[];
  /** The commands are for the copies that an import makes. */
  readonly mendsCopies?: boolean;
  /** Tells whether a mount is looked at. Its path begins with its namespace. */
  readonly selects?: (mount: string) => boolean;
  /** What the caller knows to be missing. */
  readonly unseen?: readonly string[];
}

export interface OpenObject extends MendCommand {
  readonly path: string;
  readonly settings: readonly {
    readonly name: string;
    readonly severity: "critical" | "warning";
    readonly risk: string;
    readonly advice: string;
  }[];
  /** The server cannot narrow the object. The command is for its copy in Strongroom. */
  readonly after_import: boolean;
}

export interface SettingsReport {
  /** Critical ones come first. */
  readonly open: readonly OpenObject[];
  /** The number of objects that were read. */
  readonly checked: number;
  /** What could not be looked at, in whole sentences. */
  readonly unseen: readonly string[];
  /** Answers "Is no setting open?". */
  readonly verdict: Verdict;
}

interface MountEntry {
  readonly type: string;
  readonly options?: Members | null;
}

const AT_ONCE = 8;
const OPEN_TO_ALL_TOKENS = "sys/internal/ui/mounts";
/** The types of the mounts that each namespace has by itself. */
const BUILT_IN = /^(?:ns_)?(?:cubbyhole|identity|system|token|agent_registry)$/;

/** Covers the namespace of `api` and those below it. Throws if the server does not answer, or does not accept the token. */
export async function checkSettings(api: Pick<Api, "send">, options: CheckOptions): Promise<SettingsReport> {
  const check = new Check(api, options);
  await check.namespace("");
  const isCritical = ({ settings }: OpenObject) => settings.some(({ severity }) => severity === "critical");
  const open = check.open.toSorted(
    (a, b) => Number(isCritical(b)) - Number(isCritical(a)) || (a.path < b.path ? -1 : 1),
  );
  const unseen = [...(options.unseen ?? []), ...new Set(check.unseen.toSorted())];
  const against = open.flatMap(({ path, settings }) => settings.map(({ risk }) => `${path}: ${risk}`));
  return { open, checked: check.checked, unseen, verdict: verdictOf({ against, doubts: unseen }) };
}

/** Groups the objects that have the same settings, so that each text is shown once. */
export function groupsOf({ open }: SettingsReport): readonly (readonly [OpenObject, ...OpenObject[]])[] {
  const groups = Map.groupBy(open, (object) =>
    [...object.settings.map(({ name }) => name), object.after_import].join(),
  );
  return [...groups.values()] as [OpenObject, ...OpenObject[]][];
}

/** Returns the verdict as a sentence. */
export function summaryOf({ open, checked, verdict }: SettingsReport): string {
  const all = `${checked} ${checked === 1 ? "object" : "objects"}`;
  if (verdict.answer === "yes") return `No setting is open. Checked: ${all}.`;
  if (verdict.answer === "unknown") return `Unknown: no setting is open in ${all}, but not everything was seen.`;
  return `Open: ${new Set(open.map(({ path }) => path)).size} of ${all}.`;
}

class Check {
  readonly open: OpenObject[] = [];
  readonly unseen: string[] = [];
  checked = 0;
  readonly #api: Pick<Api, "send">;
  readonly #options: CheckOptions;

  constructor(api: Pick<Api, "send">, options: CheckOptions) {
    this.#api = api;
    this.#options = options;
  }

  async namespace(prefix: string): Promise<void> {
    const closure = await this.#closure(prefix);
    if (closure !== undefined) return void this.unseen.push(`${prefix} was not entered: ${closure}.`);
    const isRoot = prefix === "" && !this.#options.inNamespace;
    for (const system of CATALOGUE.filter(({ category }) => category === "system")) {
      const routes = system.routes.filter(({ rootOnly }) => isRoot || !rootOnly);
      if (this.#selects(prefix + system.type)) await this.#mount(prefix + system.type, routes);
    }
    await this.#mounts(prefix, "secret");
    await this.#mounts(prefix, "auth");
    for (const child of await this.#list(`${prefix}sys/namespaces/`)) await this.namespace(prefix + child);
  }

  /** Returns why a namespace below serves no request, as while it is sealed or locked. */
  async #closure(prefix: string): Promise<string | undefined> {
    try {
      await this.#api.send({ operation: "read", path: `${prefix}${OPEN_TO_ALL_TOKENS}` });
      return undefined;
    } catch (error) {
      // At the top, it means that the token is invalid, or that the server cannot answer.
      if (prefix === "") throw error;
      return statusOf(error) === 403 ? undefined : reasonOf(error);
    }
  }

  #selects(mount: string): boolean {
    return this.#options.selects?.(mount) ?? true;
  }

  async #mounts(prefix: string, category: BackendEntry["category"]): Promise<void> {
    // A token that may not read the table still learns of the mounts that it can use.
    const table =
      (await this.#ask("read", `${prefix}sys/${category === "auth" ? "auth" : "mounts"}`)) ??
      (await this.#ask("read", prefix + OPEN_TO_ALL_TOKENS, { isSilent: true }))?.[category];
    for (const [at, { type, options }] of Object.entries((table ?? {}) as Record<string, MountEntry>)) {
      const mount = `${prefix}${category === "auth" ? "auth/" : ""}${at}`;
      if (BUILT_IN.test(type) || !this.#selects(mount)) continue;
      const backend = backendOf(CATALOGUE, { category, type, options });
      if (backend === undefined) this.unseen.push(`${mount} has the type ${type}, for which there are no rules.`);
      else await this.#mount(mount, backend.routes);
    }
  }

  async #mount(mount: string, routes: readonly RouteEntry[]): Promise<void> {
    for (const route of routes) {
      const rules = rulesOf(route, this.#options);
      if (rules.length === 0) continue;
      const needsConfig = this.#options.isVault && rules.some(({ vault }) => vault?.withConfig);
      const config = needsConfig ? ((await this.#ask("read", `${mount}config`)) ?? {}) : undefined;
      const paths = objectPaths(route, (folder) => this.#list(mount + folder));
      const work = async (): Promise<void> => {
        for await (const path of paths) await this.#object({ route, path: mount + path }, rules, config);
      };
      await Promise.all(Array.from({ length: AT_ONCE }, work));
    }
  }

  async #object(
    { route, path }: Pick<OpenRead, "path" | "route">,
    all: readonly OpenSetting[],
    config: Members | undefined,
  ): Promise<void> {
    const data = await this.#ask("read", path);
    if (data === undefined) return;
    this.checked++;
    const { isVault, mendsCopies = false, flags } = this.#options;
    const isForCopy = ({ vault }: OpenSetting): boolean => mendsCopies || (isVault && vault?.lacksField === true);
    const open = all.filter((rule) => isOpen(rule, data, config));
    // Two writes that each replace the object would undo each other.
    for (const rules of Map.groupBy(open, (rule) => `${isForCopy(rule)} ${rule.mendedAt}`).values()) {
      const forCopy = rules.some(isForCopy);
      const settings = rules.map(({ name, isCritical, risk, advice }) => {
        return { name, severity: isCritical ? "critical" : "warning", risk, advice } as const;
      });
      const read = { route, path, data, rules, isVault: isVault && !forCopy };
      // The flags name Vault, and not the server that will have the copy.
      const command = mendCommand(read, forCopy && !mendsCopies ? [] : flags);
      this.open.push({ path, settings, ...command, after_import: forCopy });
    }
  }

  async #list(folder: string): Promise<readonly string[]> {
    return ((await this.#ask("list", folder))?.["keys"] ?? []) as readonly string[];
  }

  /** Returns undefined if nothing is there, and for a refusal, which it notes. */
  async #ask(operation: "read" | "list", path: string, { isSilent = false } = {}): Promise<Members | undefined> {
    const note = (reason: string): undefined => {
      if (!isSilent) this.unseen.push(`${path} was not ${operation === "read" ? "read" : "listed"}: ${reason}.`);
    };
    try {
      const reply = await this.#api.send({ operation, path });
      if (reply !== undefined && "wrap_info" in reply && reply.wrap_info) return note("that needs an approval");
      return (reply?.data ?? undefined) as Members | undefined;
    } catch (error) {
      const status = statusOf(error);
      if (status === 403) return note(`the token lacks "${operation}" or "sudo" there`);
      return note(status === 405 ? "the server does not show it" : reasonOf(error));
    }
  }
}

/** Throws the error again unless the server has refused a request. */
function statusOf(error: unknown): number {
  const status = error instanceof Error && "status" in error ? Number(error.status) : 0;
  if (status < 400) throw error;
  return status;
}

/** The command's errors have a short `reason` beside their message. */
function reasonOf(error: unknown): string {
  const { message, reason = message } = error as Error & { readonly reason?: string };
  return reason.replace(/\.$/, "");
}
