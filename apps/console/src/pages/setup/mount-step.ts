/** The mount in which a recipe works. */
import type { Mount } from "../../api/node.ts";
import { read } from "../../api/request.ts";
import { type Answers, PATH, type Question, type Step, shell } from "./recipe.ts";

export const MOUNT_QUESTION: Question<"mount"> = {
  name: "mount",
  label: "Mount path",
  hint: "It is enabled if it does not exist yet.",
  format: PATH,
  isFolded: true,
};

/** Turns `auth/ldap/` into `ldap`, and `pki/` into `pki`. */
export function mountName(path: string): string {
  return path.replace(/^auth\//, "").slice(0, -1);
}

/** Returns the mount at an API path such as `auth/ldap`, if it exists and the token's policies reach it. */
export async function findMount(path: string): Promise<Omit<Mount, "path"> | undefined> {
  const tables = await read<Record<"secret" | "auth", Record<string, Mount>>>("sys/internal/ui/mounts");
  return tables[path.startsWith("auth/") ? "auth" : "secret"][`${mountName(`${path}/`)}/`];
}

/** Enables an engine, or an auth method if the path begins with `auth/`. A mount of that type is used as it is. */
export function mountStep(path: string, type: string, config: Answers = {}): Step {
  const [isLogin, name] = [path.startsWith("auth/"), mountName(`${path}/`)];
  const flags = Object.entries(config).map(([key, value]) => `-${key.replaceAll("_", "-")}=${value}`);
  return {
    title: `Enable the ${type} ${isLogin ? "auth method" : "engine"} at ${path}/`,
    path: isLogin ? `sys/${path}` : `sys/mounts/${path}`,
    body: { type, config },
    needsSudo: isLogin,
    isOnce: true,
    command: shell(isLogin ? "auth" : "secrets", "enable", `-path=${name}`, ...flags, type),
    async find() {
      const found = await findMount(path);
      if (found === undefined) return "absent";
      return found.type === type
        ? "usable"
        : { taken: `A ${found.type} mount is at ${path}/. Choose another mount path.` };
    },
  };
}
