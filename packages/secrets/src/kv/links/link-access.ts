/** Describes what a link reads or writes, and where the values go. */
import type { Mandate, MountInfo, StandingAccess } from "@strongroom/logical";
import type { Link } from "./link-rows.ts";

export function linkAccess(mount: MountInfo, name: string, link: Link): StandingAccess {
  const { direction, delegation, deletes } = link;
  const data = `${mount.path}data/`;
  const written = deletes ? (["create", "update", "delete"] as const) : (["create", "update"] as const);
  return {
    kind: "link",
    path: `${mount.path}links/${name}`,
    name,
    destination: destinationOf(link),
    uses: [{ path: data + link.folder, isFolder: true, capabilities: direction === "push" ? ["read"] : written }],
    delegation,
    // A push without an origin may know the name already.
    reaches: (mandate, path) =>
      direction === "mirror" || keepsKnownNames(link) || isListed(mandate, mount, link, path.slice(data.length)),
  };
}

/** Names the vault, and the identity there, since all accounts of AWS share one address. It holds no secret. */
export function destinationOf({ access, prefix }: Link): string {
  const { service, region, project, accessKey, endpoint } = access;
  const place = [service, region, project, URL.parse(endpoint)?.origin].filter(Boolean).join(" ");
  return place + (accessKey === "" ? "" : `, key ${accessKey}`) + (prefix === "" ? "" : `, prefix ${prefix}`);
}

/** True if a client with this mandate would find the secret by listing the link's folder, and then each folder below it. */
export function isListed(mandate: Mandate, mount: MountInfo, { folder }: Link, key: string): boolean {
  let listed = `${mount.path}metadata/${folder}`;
  for (const entry of key.slice(folder.length).split(/(?<=\/)/)) {
    if (!mandate.lists(listed, entry)) return false;
    listed += entry;
  }
  return true;
}

/** A push in a row of format 1 was allowed without a list. It goes on with the secrets that it has sent before. */
export function keepsKnownNames({ delegation }: Link): boolean {
  return delegation.origin === undefined;
}
