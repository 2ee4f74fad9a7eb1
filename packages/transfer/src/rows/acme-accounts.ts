/** The ACME accounts of PKI mounts with the certificates that they may revoke, and the unused keys for binding one. */
import { type Body, put } from "../import/kind.ts";
import type { Row } from "../snapshot/folder.ts";
import type { SnapshotMount } from "../snapshot/snapshot.ts";
import { StoredJson } from "../snapshot/stored-json.ts";
import { follow } from "./follow.ts";
import { NOT_IN_SNAPSHOT, takeListed } from "./joins.ts";
import { eachMount, type RowImporter } from "./row-importer.ts";

const [ACCOUNTS, BINDINGS] = ["ACME accounts", "ACME binding keys"];
const SERIALS_A_REQUEST = 100;

export const ACME_ROWS: RowImporter = {
  understands: { pki: ["acme/accounts/", "acme/account-thumbprints/", "acme/eab/", "acme/validations/"] },
  after: "secrets",
  copy: eachMount(ACCOUNTS, async (mount, context, tally) => {
    const { target } = context.run;
    const accounts = new Map<string, () => ReturnType<typeof accountOf>>();
    for (const row of mount.rows.folder("acme/accounts/").all()) {
      if (!row.path.includes("/")) accounts.set(row.path, () => accountOf(mount, row));
      else if (/^[^/]+\/orders\//.test(row.path))
        tally.left("ACME orders", "a client that has not finished one begins another");
    }
    const arrived = await follow(context, mount, {
      what: ACCOUNTS,
      folder: "acme/mgmt/account/keyid/",
      wanted: accounts,
      write: async (id, { serials, ...account }) => {
        for (let at = 0; at === 0 || at < serials.length; at += SERIALS_A_REQUEST) {
          const body = { ...account, serial_numbers: serials.slice(at, at + SERIALS_A_REQUEST) };
          await put(target, `${mount.path}acme/import/account/${id}`, body);
        }
      },
      // An account that is deactivated or gone here needs no revocation.
      remove: (id) =>
        target.call(
          { method: "PUT", path: `${mount.path}acme/mgmt/account/keyid/${id}`, body: '{"status":"revoked"}' },
          [400, 404],
        ),
    });
    tally.copied(ACCOUNTS, arrived.length);

    const keys = new Map([...mount.rows.folder("acme/eab/").all()].map((row) => [row.path, () => bindingOf(row)]));
    const unused = await follow(context, mount, {
      what: BINDINGS,
      folder: "eab/",
      wanted: keys,
      write: (id, key) => put(target, `${mount.path}acme/import/eab/${id}`, key),
      remove: (id) => target.call({ method: "DELETE", path: `${mount.path}eab/${id}` }),
    });
    tally.copied(BINDINGS, unused.length);
    for (const name of takeListed(context, mount, "eab/")) {
      if (!keys.has(name)) tally.gap(BINDINGS, `${mount.path}eab/${name}`, NOT_IN_SNAPSHOT);
    }
  }),
};

function accountOf({ rows }: SnapshotMount, row: Row): Body & { readonly serials: readonly string[] } {
  const account = row.json();
  const certificates = [...rows.folder(`acme/accounts/${row.path}/certs/`).all()];
  return {
    jwk: StoredJson.parse(account.bytes("jwk").toString()).body,
    status: account.text("status"),
    contacts: account.texts("contact"),
    directory: account.text("acme-directory"),
    eab_id: account.object("eab").text("key-id"),
    created_time: timeOf(account, "account-created-date"),
    // A certificate that the source has tidied away has expired.
    serials: certificates.map(({ path }) => path).filter((serial) => rows.get(`certs/${serial}`) !== undefined),
  };
}

function bindingOf(row: Row): Body {
  const key = row.json();
  return {
    key: key.bytes("private-bytes").toString("base64url"),
    directory: key.text("acme-directory"),
    created_time: timeOf(key, "created-on"),
  };
}

function timeOf(row: StoredJson, name: string): string {
  const ms = row.timeMs(name);
  return ms === undefined ? "" : new Date(ms).toISOString();
}
