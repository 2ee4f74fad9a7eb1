/** What a former member still reaches and knows in the folders of the group. */
import { type Folder, type Recipient, type Removal, remainingWays } from "@strongroom/workflows/shares";
import type { ReactNode } from "react";
import { useLoad } from "../../api/queries.ts";
import { api } from "../../api/workflows.ts";
import { Loaded, Notes } from "../../components/states.tsx";
import { EndResult, knownTo } from "../secrets/sharing/end-result.tsx";

export function RemovalReport({ removal }: { readonly removal: Removal }): ReactNode {
  const { group, members, folders, unchecked } = removal;
  return (
    <>
      {members.flatMap((from) =>
        folders.map((folder) => <FolderReport key={from.id + folder.path} {...{ group, from, folder }} />),
      )}
      <Notes tone="info" lines={unchecked} />
    </>
  );
}

function FolderReport(props: { readonly group: string; readonly from: Recipient; readonly folder: Folder }): ReactNode {
  const { group, from, folder } = props;
  const query = useLoad(["former member", group, from.id, folder.path], async () => ({
    ...(await remainingWays(api, folder, from, [])),
    reads: await knownTo(from, folder),
  }));
  return (
    <Loaded query={query}>
      {(found) => <EndResult done={`Checked ${folder.path}.`} ended={{ ...found, from, notes: [] }} folder={folder} />}
    </Loaded>
  );
}
