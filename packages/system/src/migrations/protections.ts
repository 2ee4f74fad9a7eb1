/** Names, in each protection of release 0.7.0, the policies that write its folder directly, so that no program stops. */
import { inNamespaceAsync, type Namespace, namespaceOf } from "@strongroom/core/common";
import { overlapping } from "@strongroom/core/policies";
import { type DirectWriter, protectionAt, type SharedFolder, sectionsOf, WRITES } from "@strongroom/core/shares";
import { commonPath, type PathPattern, type PathRule, parsePattern, widestPattern } from "@strongroom/policy";
import { VERSION_OF } from "@strongroom/storage";
import { policyWriter, ROOT_WRITER } from "../shares/direct-writers.ts";
import type { Scope } from "../shares/share-holders.ts";
import type { Migration } from "./migration.ts";

/** The routes of a KV engine that change a folder without its name in their path. */
const MOUNT_WIDE = ["config", "links/*"];

/** It needs no cursor: a folder that it has reached has its row of direct writers. */
export const PROTECTIONS: Migration = {
  name: "protections",
  clusterVersion: VERSION_OF.protections,
  async run({ services, store, commit }) {
    const waiting = () => store.read((tx) => unconverted({ services, tx }));
    // A folder may move meanwhile.
    for (let places = await waiting(); places.length > 0; places = await waiting()) {
      for (const place of places) {
        const writers = await store.read((tx) => writingPolicies({ services, tx }, place));
        await commit((tx) => nameWriters({ services, tx }, place, writers));
      }
    }
  },
};

/** Does nothing for a folder that has its direct writers, or no protection. */
function nameWriters({ services, tx }: Scope, place: SharedFolder, writers: readonly DirectWriter[]): void {
  const protection = protectionAt(services, tx, place);
  if (protection === undefined || protection.direct !== undefined) return;
  services.shares.putDirectWriters(tx, place, { writers, isUnreviewed: true });
}

/** Returns root, and the policies of this namespace and those above it that allow a change in the folder to any holder. */
export async function writingPolicies(scope: Scope, place: SharedFolder): Promise<readonly DirectWriter[]> {
  const { services, tx } = scope;
  const own = namespaceOf(tx);
  const sections = sectionsOf(place, "editor").filter(({ operations }) => operations.some(isWrite));
  const paths = [
    // A folder moves under its name without the last slash.
    ...sections.flatMap(({ path }) => [`${path}*`, path.slice(0, -1)]),
    ...(sections.length > 1 ? MOUNT_WIDE.map((route) => place.mount.entry.path + route) : []),
  ];
  const writers = [ROOT_WRITER];
  for (let home: Namespace | undefined = own; home !== undefined; home = home.parent) {
    const prefix = own.path.slice(home.path.length);
    const scopes = paths.map((path) => parsePattern(prefix + path));
    await inNamespaceAsync(tx, home, async () => {
      const names = new Set<string>();
      for await (const { name } of overlapping(tx.pacer, services.policies.reaches(tx), scopes)) names.add(name);
      for (const name of names) {
        const { text = "", rules = [] } = tx.unguarded(() => services.policies.get(tx, name)) ?? {};
        await tx.pacer.step(text.length);
        const writer = rules.some((rule) => writesIn(rule, scopes)) && tx.unguarded(() => policyWriter(scope, name));
        if (writer) writers.push(writer);
      }
    });
  }
  return writers;
}

/** Includes the mounts in the trash, which return with their protections. */
async function unconverted({ services, tx }: Scope): Promise<readonly SharedFolder[]> {
  const all = services.mounts.all(tx, "read");
  const { mounts, trashed } = services.mounts.table(tx, "read").state;
  const places: SharedFolder[] = [];
  for (const { uuid } of [...mounts, ...trashed]) {
    const mount = all.enabled(uuid) ?? all.trashed(uuid);
    await tx.pacer.step();
    if (mount === undefined) continue;
    for (const folder of services.shares.factors(tx, mount).keys()) {
      await tx.pacer.step();
      if (services.shares.directWriters(tx, { mount, folder }) === undefined) places.push({ mount, folder });
    }
  }
  return places;
}

function writesIn(rule: PathRule, scopes: readonly PathPattern[]): boolean {
  const grants = [...rule.capabilities].some((capability) => capability === "recover" || isWrite(capability));
  return grants && scopes.some((scope) => commonPath(scope, widestPattern(rule)) !== undefined);
}

function isWrite(operation: string): boolean {
  return WRITES.some((each) => each === operation);
}
