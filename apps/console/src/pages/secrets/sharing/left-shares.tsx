import { sharesOfEmptyFolders } from "@strongroom/workflows/shares";
import type { ReactNode } from "react";
import { useLoad } from "../../../api/queries.ts";
import { api } from "../../../api/workflows.ts";
import type { Entry } from "../store.ts";
import { folderAt } from "./folder-at.ts";

/** Says beside the button of an empty folder that shares have stayed, as after the deletion of its last secret. */
export function LeftShares({ entry }: { readonly entry: Entry }): ReactNode {
  const { data = [] } = useLoad(["left-shares", entry.path], () => sharesOfEmptyFolders(api, folderAt(entry)));
  return data.length > 0 && <span className="muted small">Empty, but still shared or protected</span>;
}
