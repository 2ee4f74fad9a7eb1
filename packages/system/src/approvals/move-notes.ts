/** Says what a held move does to the protection and the shares of its source. */
import { targetOf } from "@strongroom/core/endpoint";
import type { InspectedWrite } from "@strongroom/core/pipeline";
import { judgeMove, pathOfFolder, type Share, type SharedFolder } from "@strongroom/core/shares";
import type { SecretAction } from "@strongroom/logical";
import { CompiledAcl } from "@strongroom/policy";

/** The requester's token is not at hand. If it may not give the shares at the destination, they stay, and the move warns. */
const ANY_MOVER = new CompiledAcl("root");

/** Returns sentences, and none for a request that is no move. The transaction is in the namespace of the move. */
export async function moveNotes(write: InspectedWrite, action: SecretAction | undefined): Promise<readonly string[]> {
  const { services, tx, target } = write;
  if (action?.shares === undefined || action.destination === undefined || target.kind !== "engine") return [];
  const arrival = targetOf([], services.mounts.table(tx, "read"), action.destination);
  if (arrival?.kind !== "engine") return [];
  const from = { mount: target.engine, folder: action.name };
  const to = { mount: arrival.engine, folder: action.destination.slice(arrival.mount.path.length) };
  const [source, destination] = [pathOfFolder(from), pathOfFolder(to)];
  const judged = action.shares === "move" ? await judgeMove(services, tx, () => ANY_MOVER, { from, to }) : undefined;
  const arrivalRows = { storage: services.mounts.storage(tx, arrival.engine), mount: arrival.mount };
  const areHeld =
    judged?.obstacles.some(({ holdsShares }) => holdsShares) || (await action.isOccupied?.(arrivalRows, to.folder));
  const moving = areHeld ? [] : (judged?.moving ?? []);
  services.dependencies.barrier.answeredList(tx);
  const guards = (place: SharedFolder): readonly Share[] =>
    services.shares.approvers(tx, place.mount).filter(({ folder }) => place.folder.startsWith(folder));
  const notes: string[] = [];
  const leaving = new Set(moving.flatMap(({ role, folder }) => (role === "approver" ? folder : [])));
  for (const folder of leaving) {
    const [old, moved] = [pathOfFolder({ ...from, folder }), destination + folder.slice(from.folder.length)];
    const stays = guards({ ...from, folder }).some((share) => !leaving.has(share.folder));
    notes.push(
      `The protection of ${old} moves to ${moved}.${stays ? "" : ` Changes in ${old} then need no approval.`}`,
    );
  }
  if (guards(from).length > 0 && guards(to).length === 0 && !leaving.has(from.folder))
    notes.push(`Changes of ${source} need approval, and those of ${destination} will not.`);
  const giving = moving.filter(({ role }) => role !== "approver").length;
  if (giving > 0) {
    const count = giving === 1 ? `1 share of ${source} moves` : `${giving} shares of ${source} move`;
    notes.push(`${count} with it, to give access to ${destination}.`);
  }
  return notes;
}
