/** Applies the routes' `openSettings` to the objects of all namespaces, by the reads that clients would make. */
import { inNamespaceAsync, type Namespace, ROOT_NAMESPACE } from "@strongroom/core/common";
import type { CoreServices, SystemBackend } from "@strongroom/core/endpoint";
import { OPERATOR, openNamespaces } from "@strongroom/core/expiring";
import { type InspectorServices, ownReadOf } from "@strongroom/core/pipeline";
import { isOpen, LogicalError, type OpenSetting, objectPaths, type PathDefinition, RawJson } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";

export type WalkServices = InspectorServices & Pick<CoreServices, "budgets" | "namespaceKeys">;

interface OpenObject {
  readonly namespace: Namespace;
  /** It begins with the mount. */
  readonly path: string;
  readonly rules: readonly OpenSetting[];
}

export interface OpenObjects {
  readonly objects: readonly OpenObject[];
  /** The number of namespaces, mounts and objects that were looked at. */
  readonly steps: number;
  /** Says why objects may be missing. */
  readonly doubt?: string | undefined;
}

interface Walk {
  readonly services: WalkServices;
  readonly systems: readonly SystemBackend[];
  /** A read-only one. */
  readonly tx: Transaction;
  readonly nowMs: number;
}

/** The result stays in memory, and an acceptance names each object. */
const MOST_OPEN_OBJECTS = 20_000;

/** Stops after `mostSteps`. The result then has more steps than that. */
export async function findOpenObjects(walk: Walk, mostSteps: number = Number.POSITIVE_INFINITY): Promise<OpenObjects> {
  const objects: OpenObject[] = [];
  let steps = 0;
  let doubt: string | undefined;
  for await (const step of stepsOf(walk)) {
    if (++steps > mostSteps) break;
    if (typeof step === "string") doubt ??= step;
    else if (step !== undefined) {
      if (objects.length === MOST_OPEN_OBJECTS)
        return { objects, steps, doubt: `only the first ${MOST_OPEN_OBJECTS} open objects are counted` };
      objects.push(step);
    }
    await walk.tx.pacer.step();
  }
  return { objects, steps, doubt };
}

/** An open object, the reason for a doubt, or undefined for anything else that was looked at. */
type Step = OpenObject | string | undefined;

async function* stepsOf(walk: Walk): AsyncGenerator<Step> {
  const { services, systems, tx } = walk;
  const everywhere = { tx, namespace: ROOT_NAMESPACE, viewer: { ...OPERATOR, passesLocks: true } } as const;
  const mountOf = services.mounts.borrower();
  for (const { namespace } of openNamespaces(services, everywhere)) {
    yield undefined;
    for (const system of systems) {
      const isHere = (route: PathDefinition) =>
        namespace.id === ROOT_NAMESPACE.id || system.declaration(route).namespaced;
      const routes = ruledRoutes(system.backend.paths).filter(isHere);
      yield* stepsIn(walk, { namespace, mount: system, at: system.mount.path }, routes);
    }
    for (const entry of services.mounts.all(tx, "read").entries.of(namespace.id).mounts) {
      yield undefined;
      const mount = mountOf(entry);
      if (mount !== undefined)
        yield* stepsIn(walk, { namespace, mount, at: entry.path }, ruledRoutes(mount.backend.paths));
    }
  }
}

async function* stepsIn(
  walk: Walk,
  { namespace, mount, at }: { namespace: Namespace; mount: Parameters<typeof ownReadOf>[1]; at: string },
  routes: readonly PathDefinition[],
): AsyncGenerator<Step> {
  const ask = (operation: "read" | "list", path: string): Promise<Readonly<Record<string, unknown>>> =>
    inNamespaceAsync(walk.tx, namespace, async () => {
      const response = await ownReadOf(walk, mount)(operation, path);
      if (response.kind === "list") return { keys: response.keys };
      return response.kind === "data" && !(response.data instanceof RawJson) ? response.data : {};
    });
  const list = async (folder: string) => ((await ask("list", folder))["keys"] ?? []) as readonly string[];
  for (const route of routes) {
    try {
      for await (const path of objectPaths(route, list)) {
        const data = await ask("read", path);
        const rules = route.openSettings?.filter((rule) => isOpen(rule, data)) ?? [];
        yield rules.length === 0 ? undefined : { namespace, path: at + path, rules };
      }
    } catch (error) {
      if (!(error instanceof LogicalError)) throw error;
      // Tenants see the doubt, so it names no mount.
      yield "an object cannot be read: `strongroom operator check-settings` names it";
    }
  }
}

const ruled = new WeakMap<readonly PathDefinition[], readonly PathDefinition[]>();

function ruledRoutes(routes: readonly PathDefinition[]): readonly PathDefinition[] {
  return ruled.getOrInsertComputed(routes, () => routes.filter(({ openSettings }) => openSettings !== undefined));
}
