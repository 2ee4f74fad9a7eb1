/** The open settings of connections: those of all databases, and those that the drivers declare. */
import { type Mend, type OpenSetting, skippedVerification, unusedCa } from "@strongroom/logical";
import { CA_FIELDS } from "./connection-ca.ts";
import type { DatabaseDriver } from "./driver.ts";
import { DRIVERS } from "./drivers/index.ts";

const detail = (name: string): string => `connection_details.${name}`;

export const OPEN_CONNECTIONS: readonly OpenSetting[] = [
  unusedCa([
    ...DRIVERS.flatMap((driver) => ofDriver(driver, driver.caMends)),
    ...CA_FIELDS.filter((name) => name !== "tls_ca").map(foreignCa),
    { set: { connection_url: { choice: "the connection string, with TLS turned on" } } },
  ]),
  skippedVerification([
    ...["tls_skip_verify", "insecure_tls"].map((name) => ({ when: { [detail(name)]: true }, set: { [name]: false } })),
    ...DRIVERS.flatMap((driver) => ofDriver(driver, driver.verificationMends)),
  ]),
  ...DRIVERS.flatMap(({ openSettings = [] }) => openSettings),
].map((rule) => ({ ...rule, keeps: ["verify_connection"] }));

function ofDriver<M extends Mend>({ plugins }: DatabaseDriver, mends: readonly M[] = []): readonly M[] {
  return mends.map((mend) => ({ ...mend, when: { ...mend.when, plugin_name: { is: plugins } } }));
}

/** The mend of a CA in the field of another database. */
function foreignCa(name: string): Mend {
  const others = DRIVERS.flatMap(({ fields, plugins }) => (name in fields ? [] : plugins));
  return {
    when: { plugin_name: { is: others }, [detail(name)]: true, [detail("tls_ca")]: false },
    set: { tls_ca: { from: detail(name) }, [name]: "" },
  };
}
