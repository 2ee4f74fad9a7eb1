/**
 * Shares the folders of KV engines through the public API, with the caller's own rights. The command and the console both
 * use it, so it runs in Node and in a browser.
 */

export { type Api, type Call, type Reply, SharingError } from "../api.ts";
export { type Access, accessTo, approvalLines, type OtherAccess, sourceText } from "./access.ts";
export { type Application, METHODS, type Method, shareWithApplication } from "./applications.ts";
export { endApproval, requireApproval } from "./approval.ts";
export { type Folder, folderOf } from "./folder.ts";
export { contentsOf, sharesOfEmptyFolders } from "./folder-check.ts";
export { addMembers, listMembers, type Removal, removeMembers } from "./group-members.ts";
export { type ListedShare, roleText } from "./listed-shares.ts";
export { finishMove, type Move, type MovePlan, moveShares, planMove } from "./move.ts";
export { type Emergency, emergencyText } from "./protection.ts";
export { EARLIER_VALUES, markDue, type Reads, readsBy } from "./reads.ts";
export { NAME_PREFIX, named, type Outcome, type Recipient, ROLES, type Role } from "./share.ts";
export { share, type Unshared, unshare } from "./share-folder.ts";
export { endedText, remainingWays, UNCHECKED_WAYS, unreviewedLines, type Ways } from "./ways.ts";
