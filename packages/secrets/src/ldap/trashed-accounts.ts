/** The settings, static roles and library sets in the trash. Their accounts return with the passwords that they had. */
import { type DeletedRows, nameTaken, type RowReader, type TrashRule } from "@strongroom/logical";
import { restoreStaticRole } from "../common/trashed-static-role.ts";
import { ACCOUNTS, accountId, ROOT } from "./account-row.ts";

export const TRASHED_ACCOUNTS: TrashRule = {
  restore({ storage }, deleted) {
    requireUnmanaged(storage, deleted);
    deleted.putBack();
    return [];
  },
};

export const TRASHED_STATIC_ROLE: TrashRule = {
  restore(context, deleted, { name = "" }) {
    requireUnmanaged(context.storage, deleted);
    return restoreStaticRole(context, deleted, name);
  },
};

/** Two owners would overwrite each other's passwords. Throws `LogicalError`. */
function requireUnmanaged(storage: RowReader, deleted: DeletedRows): void {
  const root = ACCOUNTS.read(storage, ROOT);
  for (const path of deleted.paths.filter((each) => each.startsWith(ACCOUNTS.folder))) {
    const id = path.slice(ACCOUNTS.folder.length);
    const { username } = ACCOUNTS.require(deleted, id);
    const entry = id === ROOT ? accountId(username) : id;
    const rival = root !== undefined && accountId(root.username) === entry ? root : ACCOUNTS.read(storage, entry);
    if (rival !== undefined) throw nameTaken(`the account ${JSON.stringify(username)}, which ${rival.owner} manages,`);
  }
}
