/** The connection of a RabbitMQ mount. No read shows it, so all its settings come from the snapshot. */
import { HiddenSecrets } from "../import/hidden-secrets.ts";
import { type Item, put } from "../import/kind.ts";
import { isOnlyPlanned } from "./joins.ts";
import { eachMount, type RowImporter } from "./row-importer.ts";

const WHAT = "secrets of settings";
const PATH = "config/connection";
const FIELDS = ["connection_uri", "username", "password", "password_policy", "username_template"];

export const RABBITMQ_ROWS: RowImporter = {
  understands: { rabbitmq: [PATH] },
  after: "setting",
  copy: eachMount(WHAT, async (mount, context, tally) => {
    const [{ run }, path] = [context, mount.path + PATH];
    run.gaps.mended.add(path);
    const row = mount.rows.get(PATH)?.json();
    if (row === undefined) return;
    if (isOnlyPlanned(context, mount)) return tally.copied(WHAT);
    const secrets = Object.fromEntries(FIELDS.map((name) => [name, row.text(name)]));
    const place = { namespace: mount.namespace.path, mount: mount.path, name: "", path };
    const item: Item = { ...place, kind: { what: WHAT, path: PATH }, body: {}, id: undefined, selected: true };
    const hidden = new HiddenSecrets({ ...run, joinOf: () => ({ secrets }) }, item);
    if ((await hidden.areDue(item, await hidden.isAbsent(item))) && !run.plans) {
      await hidden.announced(() => put(run.target, path, { ...secrets, verify_connection: false }));
      await hidden.written(item);
    }
    if (hidden.problem === undefined) tally.copied(WHAT);
    else tally.gap(WHAT, path, hidden.problem);
  }),
};
