import type { ReactNode } from "react";
import { Redirect } from "wouter";
import { BASE, useParameter } from "../api/location.ts";
import { useMounts } from "../api/node.ts";
import { decodePath, queryString } from "../api/paths.ts";
import { Loaded } from "../components/states.tsx";
import { pageOfBookmark } from "./bookmarks.ts";
import { NotFound } from "./not-found.tsx";

/** Leads from an address of Vault's console to the page here. */
export default function Bookmark(): ReactNode {
  const version = useParameter("version");
  return (
    <Loaded query={useMounts()}>
      {({ engines }) => {
        const isStore = (mount: string): boolean => !engines.some(({ path }) => path === decodePath(mount));
        const page = pageOfBookmark(location.pathname.slice(`${BASE}/vault/`.length), isStore);
        return page === undefined ? <NotFound /> : <Redirect to={page + queryString({ version })} replace />;
      }}
    </Loaded>
  );
}
