/** Copies the certificates that PKI mounts have issued, with their revocations. It reads only those that the destination lacks. */
import { RemoteError } from "@strongroom/client/commands";
import { EXTENSION, parseSerial, readCrl, revokedMsOf } from "@strongroom/x509";
import { forEachAtOnce } from "../at-once.ts";
import type { Progress } from "../copy-secrets.ts";
import { Failures, RefusedError } from "../failures.ts";
import type { LeftOut } from "../items.ts";
import type { PacedApi } from "../paced-api.ts";
import type { Copies } from "./copier.ts";
import type { ImportRun } from "./import-run.ts";
import { mountPathOf } from "./inventory.ts";
import { get, type Item, put, strings } from "./kind.ts";
import { ISSUERS } from "./mount-kinds.ts";
import { MOUNTS } from "./system-kinds.ts";

const PAGE = 10_000;

export interface MountCertificates {
  /** The path of the mount. */
  readonly mount: string;
  /** The serial numbers of the certificates that are revoked only at the source. */
  readonly revoked: readonly string[];
  /** Those of the other certificates that the destination lacks. */
  readonly issued: readonly string[];
  readonly existing: number;
  /** The lists that could not be read, with the reasons. */
  readonly unread: ReadonlyMap<string, string>;
}

export interface CertificatesOutcome {
  readonly copied: number;
  readonly failed: ReadonlyMap<string, string>;
  readonly leftOut: readonly LeftOut[];
  /** The mounts that may call a certificate good that the source has revoked, with the reasons. */
  readonly unrevoked: ReadonlyMap<string, string>;
}

export async function planCertificates({ source, target, from, to }: ImportRun): Promise<readonly MountCertificates[]> {
  const plans: MountCertificates[] = [];
  for (const item of from.items.values()) {
    if (item.kind !== MOUNTS || !item.selected || item.body["type"] !== "pki") continue;
    const mount = mountPathOf(item);
    const unread = new Failures();
    const isHere = to.items.get(item.path)?.body["type"] === "pki";
    const compare = async (path: string): Promise<{ readonly missing: readonly string[]; readonly count: number }> => {
      const there = (await unread.attempt(path, () => serialsOf(source, path))) ?? [];
      const here = new Set(
        ((isHere && (await unread.attempt(path, () => serialsOf(target, path)))) || []).map(parseSerial),
      );
      return { missing: there.filter((serial) => !here.has(parseSerial(serial))), count: there.length };
    };
    const [revoked, all] = [await compare(`${mount}certs/revoked`), await compare(`${mount}certs`)];
    const withRevocation = new Set(revoked.missing.map(parseSerial));
    const issued = all.missing.filter((serial) => !withRevocation.has(parseSerial(serial)));
    const existing = Math.max(0, all.count - issued.length - revoked.missing.length);
    plans.push({ mount, revoked: revoked.missing, issued, existing, unread: unread.reasons });
  }
  return plans;
}

export async function copyCertificates(
  run: ImportRun,
  copier: Copies,
  plans: readonly MountCertificates[],
  progress: Progress,
): Promise<CertificatesOutcome> {
  const bar = progress("Copying certificates", plans.flatMap(({ revoked, issued }) => [...revoked, ...issued]).length);
  const failures = new Failures(new Map(plans.flatMap(({ unread }) => [...unread])));
  const leftOut: LeftOut[] = [];
  const unrevoked = new Map<string, string>();
  let copied = 0;
  for (const { mount, revoked, issued } of plans) {
    const issuers = [...run.from.items.values()].filter((item) => item.kind === ISSUERS && item.mount === mount);
    const [orphans, unstored]: [string[], Set<unknown>] = [[], new Set()];
    const hasIssuer = !run.plans && issuers.some((issuer) => copier.found(issuer) !== undefined);
    const need = { operation: "update", path: `${mount}certs/import` } as const;
    if (revoked.length + issued.length > 0) await failures.attempt(need.path, async () => run.rights?.require([need]));
    const copy = (serials: readonly string[], missing: (serial: string) => void): Promise<void> =>
      forEachAtOnce(run.plans ? [] : serials, async (serial) => {
        const path = `${mount}cert/${serial}`;
        const result = hasIssuer ? await failures.attempt(path, () => copyOne(run, mount, path)) : "no issuer";
        if (result === "copied") copied++;
        if (result === "no issuer") orphans.push(serial);
        if (result === "not stored") missing(serial);
        bar.add();
      });
    await copy(revoked, (serial) => unstored.add(parseSerial(serial)));
    for (const issuer of unstored.size > 0 ? issuers : []) {
      await failures.attempt(`${mount}crl`, () => copyEntries(run, issuer, copier.found(issuer), unstored));
    }
    // This also publishes the revocations, where the mount would wait for its next scheduled CRL.
    if (hasIssuer) await failures.attempt(`${mount}crl/advance`, () => put(run.target, `${mount}crl/advance`, {}));
    const needed = [`${mount}certs/revoked`, `${mount}crl`, ...revoked.map((serial) => `${mount}cert/${serial}`)];
    const missing = needed.find((path) => failures.reasons.has(path));
    if (missing !== undefined)
      unrevoked.set(mount, `the revocations of the source are incomplete here: ${missing} failed`);
    await copy(issued, () => undefined);
    // The source has deleted their issuer. One that has only not arrived is a gap itself.
    for (const serial of orphans) run.gaps.mended.add(`${mount}cert/${parseSerial(serial)}`);
    const reason = "No issuer of the mount has signed them";
    if (orphans.length > 0)
      leftOut.push({ what: `certificates of ${mount}`, names: orphans.sort(), reason, unexportable: true });
  }
  bar.end();
  return { copied, failed: failures.reasons, leftOut, unrevoked };
}

async function copyOne(
  { source, target }: ImportRun,
  mount: string,
  path: string,
): Promise<"copied" | "no issuer" | "not stored"> {
  const { status, json } = await source.call({ method: "GET", path }, [404]);
  if (status === 404) return "not stored";
  const { certificate, revocation_time: seconds } = json?.data ?? {};
  const revocation = Number(seconds) > 0 && { revocation_time: new Date(Number(seconds) * 1000).toISOString() };
  try {
    await put(target, `${mount}certs/import`, { certificate, ...revocation });
    return "copied";
  } catch (error) {
    if (error instanceof RefusedError && error.refusal?.subcode === "unknown_issuer") return "no issuer";
    throw error;
  }
}

/** Copies the revocations of certificates that the source no longer stores, or never has, from the CRL of an issuer. */
async function copyEntries(
  { source, target }: ImportRun,
  issuer: Item,
  found: Item | undefined,
  serials: ReadonlySet<unknown>,
): Promise<void> {
  if (found === undefined) return;
  const { entries = [] } = (await crlAt(source, `${issuer.mount}issuer/${issuer.name}/crl`)) ?? {};
  for (const { serial, revokedMs } of entries.filter((entry) => serials.has(entry.serial))) {
    const body = { serial_number: serial, issuer_ref: found.id, revocation_time: new Date(revokedMs).toISOString() };
    await put(target, `${issuer.mount}certs/import`, body);
  }
}

type Crl = { readonly number: bigint; readonly entries: readonly { serial: string; revokedMs: number }[] };

export async function crlAt(api: PacedApi, path: string): Promise<Crl | undefined> {
  const pem = (await get(api, path))?.["crl"];
  if (typeof pem !== "string" || pem === "") return undefined;
  try {
    const crl = readCrl(Buffer.from(pem.replace(/-----[A-Z0-9 ]{1,20}-----/g, ""), "base64"));
    // The value is an INTEGER of at most 20 bytes, after its tag and its length.
    const number = crl.extensions.find(({ id }) => id === EXTENSION.crlNumber)?.value.subarray(2) ?? [];
    const entries = crl.entries.map((entry) => ({ serial: entry.serial, revokedMs: revokedMsOf(entry) }));
    return { number: BigInt(`0x0${Buffer.from(number).toString("hex")}`), entries };
  } catch (cause) {
    throw new RemoteError(`the CRL of ${api.address} is malformed`, 400, { cause });
  }
}

/** Vault ignores the limit, and returns the whole list each time. */
export async function serialsOf(api: PacedApi, path: string): Promise<readonly string[]> {
  const serials = new Set<string>();
  for (let after = ""; ; ) {
    const { json } = await api.call(
      { method: "LIST", path, query: { limit: `${PAGE}`, ...(after && { after }) } },
      [404],
    );
    const [page, before] = [strings(json?.data?.["keys"]), serials.size];
    for (const serial of page) serials.add(serial);
    if (page.length !== PAGE || serials.size === before) return [...serials];
    after = page.at(-1) ?? "";
  }
}
