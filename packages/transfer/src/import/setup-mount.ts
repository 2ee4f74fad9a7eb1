/** Lets the KV engine that `setup` has made give way to the source, as long as it is empty. */
import type { PacedApi } from "../paced-api.ts";
import type { Ends } from "./administrators.ts";
import { isOtherType } from "./counterparts.ts";
import { mountItemPath, mountPathOf } from "./inventory.ts";
import { hasDefaults } from "./provenance.ts";
import type { Room } from "./room.ts";

const PATH = "secret/";

/** Changes the destination's inventory as if the mount were deleted. A write that races the deletion is in the trash. */
export async function freeSetupMount(target: PacedApi, { from, to, record }: Ends, room: Room): Promise<void> {
  const mount = to.items.get(mountItemPath({ path: PATH }));
  const index = to.kvMounts.findIndex(({ path, versioned }) => path === PATH && versioned);
  if (mount === undefined || index < 0 || record.problem !== undefined || record.get(mount.path) !== undefined) return;
  const isInTheWay = [...from.items.values()].some(
    (item) =>
      item.selected &&
      (item.kind.stage === "mount" || item.kind.stage === "namespace") &&
      mountPathOf(item).startsWith(PATH) &&
      (item.path !== mount.path || isOtherType(item, mount)),
  );
  if (!isInTheWay || (await target.call({ method: "LIST", path: `${PATH}metadata/` }, [404])).status !== 404) return;
  const contents = [...to.items.values()].filter((item) => item.mount === PATH);
  if (!contents.every(hasDefaults)) return;
  for (const { path } of [mount, ...contents]) to.items.delete(path);
  to.kvMounts.splice(index, 1);
  room.writes.push({ path: mount.path });
  room.notices.push(`The source needs the path ${PATH} for something else, so the empty KV engine here is deleted.`);
}
