/** Finds the role for a subject of an application. Each has its own, since lists in one role would admit every combination. */
import { type Api, read, SharingError } from "../api.ts";
import { policyPath } from "./credentials.ts";
import { NAME_PREFIX } from "./share.ts";

export interface RoleChoice {
  /** The name of the application for its first subject, then `web.2`, `web.3` and so on. */
  readonly name: string;
  /** `own` admits the subject already. `stray` is left from a share that has expired, and its secret IDs must not come back. */
  readonly state: "free" | "own" | "stray";
  /** True if another subject has a role. */
  readonly hasOthers: boolean;
}

interface Wish {
  readonly mount: string;
  readonly name: string;
  readonly policy: string;
  readonly settings: object;
}

const SUBJECTS_MAX = 100;
/** The settings that say who may log in. */
const SUBJECT = ["bound_service_account_namespaces", "bound_service_account_names", "bound_claims"];

/** Throws `SharingError` if a role with that name gives other access. */
export async function chooseRole(api: Api, { mount, name: application, policy, settings }: Wish): Promise<RoleChoice> {
  let hasOthers = false;
  for (let count = 1; count <= SUBJECTS_MAX; count++) {
    const name = count === 1 ? application : `${application}.${count}`;
    const path = `${mount}role/${name}`;
    const stored = await read<{ token_policies: readonly string[] }>(api, path);
    if (stored === undefined) return { name, state: "free", hasOthers };
    const [only = ""] = stored.token_policies.length === 1 ? stored.token_policies : [];
    if (only !== policy) {
      if (only.startsWith(NAME_PREFIX) && (await read(api, policyPath(only))) === undefined)
        return { name, state: "stray", hasOthers };
      throw new SharingError(
        `The role ${path} exists, and gives other access. Choose another name, or add the folder to that application: ` +
          `strongroom kv share FOLDER application:${application} ROLE`,
      );
    }
    if (subjectOf(stored) === subjectOf(settings)) return { name, state: "own", hasOthers };
    hasOthers = true;
  }
  throw new SharingError(`An application has at most ${SUBJECTS_MAX} subjects. Choose another name.`);
}

/** Returns a text that is equal for equal subjects, whether a value is a list or its only item. */
function subjectOf(role: object): string {
  const plain = (value: unknown): unknown =>
    typeof value === "object" && value !== null && !Array.isArray(value)
      ? Object.entries(value)
          .map(([key, each]) => JSON.stringify([key, plain(each)]))
          .sort()
      : [value ?? []].flat();
  return JSON.stringify(SUBJECT.map((key) => plain((role as Record<string, unknown>)[key])));
}
