/** The CA keys of SSH mounts: the one of Vault, or the issuers of OpenBao. */
import { type Body, get, put } from "../import/kind.ts";
import { command } from "../import/settings.ts";
import type { PacedApi } from "../paced-api.ts";
import type { SnapshotMount } from "../snapshot/snapshot.ts";
import { follow } from "./follow.ts";
import { isOnlyPlanned, NOT_IN_SNAPSHOT } from "./joins.ts";
import { eachMount, type RowImporter } from "./row-importer.ts";

interface Authority {
  /** Vault's has none. */
  readonly id: string;
  readonly name: string;
  readonly publicKey: string;
  readonly privateKey: string;
  readonly isDefault: boolean;
}

const WHAT = "CA keys";

export const SSH_ROWS: RowImporter = {
  understands: {
    ssh: [
      "config/ca_private_key",
      "config/ca_public_key",
      "config/issuer/",
      "config/issuers",
      "config/zeroaddress",
      "config/migrationLog",
      "roles/",
    ],
  },
  // A role may name its issuer.
  after: "mount",
  copy: eachMount(WHAT, async (mount, context, tally) => {
    const { source, target, record, gaps } = context.run;
    const nameOf = (publicKey: unknown): string => record.digest("", String(publicKey).trim().split(/\s/)[1]);
    const authorities = new Map(authoritiesOf(mount).map((each) => [nameOf(each.publicKey), each]));
    const issuersAt = async (api: PacedApi): Promise<Map<string, { readonly id: string; readonly name: unknown }>> => {
      const listed = Object.entries((await get(api, `${mount.path}issuers`, "LIST"))?.["key_info"] ?? {});
      return new Map(
        listed.map(([id, info]: [string, Body]) => [nameOf(info["public_key"]), { id, name: info["issuer_name"] }]),
      );
    };
    const defaultAt = async (api: PacedApi): Promise<string | undefined> => {
      // OpenBao answers with 500 if the mount has no default issuer.
      const { json } = await api.call({ method: "GET", path: `${mount.path}config/ca` }, [400, 404, 500]);
      const publicKey = json?.data?.["public_key"];
      return publicKey === undefined ? undefined : nameOf(publicKey);
    };
    const caPath = `${mount.path}config/ca`;
    gaps.mended.add(caPath);
    const before = isOnlyPlanned(context, mount) ? undefined : await defaultAt(target);
    const followsSource = before === undefined || before === record.get(`${caPath}?default`)?.digest;
    const arrived = await follow(context, mount, {
      what: WHAT,
      folder: "issuer/",
      inTurn: true,
      wanted: new Map([...authorities].map(([name, { isDefault }]) => [name, () => ({ isDefault })])),
      isMissing: async (name) =>
        (before === undefined && authorities.get(name)?.isDefault) || !(await issuersAt(target)).has(name),
      write: async (name, { isDefault }) => {
        const { id, name: issuerName, publicKey, privateKey } = authorities.get(name) as Authority;
        // The name may have passed to this issuer from one that the source has deleted, and that is removed below.
        for (const [other, info] of await issuersAt(target)) {
          const isFormer = !authorities.has(other) && record.get(`${mount.path}issuer/${other}?carried`) !== undefined;
          if (isFormer && issuerName !== "" && info.name === issuerName) {
            await target.call({ method: "DELETE", path: `${mount.path}issuer/${info.id}` });
          }
        }
        const key = { public_key: publicKey, private_key: privateKey, issuer_name: issuerName, imported_id: id };
        await put(target, `${mount.path}issuers/import`, { ...key, set_default: isDefault && followsSource });
      },
      remove: async (name) => {
        const id = (await issuersAt(target)).get(name)?.id;
        if (id !== undefined) await target.call({ method: "DELETE", path: `${mount.path}issuer/${id}` });
      },
    });
    const [there, defaultThere] = [await issuersAt(source), await defaultAt(source)];
    const defaultHere = context.plans && followsSource ? defaultThere : await defaultAt(target);
    const here = context.plans ? undefined : await issuersAt(target);
    const remedy = `If no host trusts it, import again after: ${command("delete", caPath)}`;
    if (defaultHere !== undefined && authorities.get(defaultHere)?.isDefault) {
      record.set(`${caPath}?default`, { digest: defaultHere });
    }
    for (const name of new Set([...arrived, ...there.keys(), ...(defaultThere === undefined ? [] : [defaultThere])])) {
      const id = authorities.get(name)?.id || there.get(name)?.id;
      const path = id === undefined ? caPath : `${mount.path}issuer/${id}`;
      if (!authorities.has(name) || !(there.has(name) || name === defaultThere)) tally.gap(WHAT, path, NOT_IN_SNAPSHOT);
      else if (!arrived.includes(name)) continue;
      else if (name === defaultThere && name !== defaultHere)
        tally.gap(WHAT, path, `the mount signs with another key here, which is kept. ${remedy}`);
      else if (here?.has(name)) tally.proven(WHAT);
      else tally.copied(WHAT);
    }
  }),
};

function authoritiesOf({ rows }: SnapshotMount): readonly Authority[] {
  const defaultId = rows.get("config/issuers")?.json().text("default");
  const issuers = [...rows.folder("config/issuer/").all()].map((row) => {
    const issuer = row.json();
    const keys = { publicKey: issuer.text("public_key"), privateKey: issuer.text("private_key") };
    return { ...keys, id: row.path, name: issuer.text("name"), isDefault: row.path === defaultId };
  });
  // Vault's rows outlive OpenBao's migration to issuers.
  if (issuers.length > 0 || defaultId !== undefined) return issuers;
  const [publicKey, privateKey] = ["public", "private"].map((part) =>
    rows.get(`config/ca_${part}_key`)?.json().text("key"),
  );
  return publicKey && privateKey ? [{ id: "", name: "", publicKey, privateKey, isDefault: true }] : [];
}
