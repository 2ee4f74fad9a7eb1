/** The lists of issued and revoked certificates. */
import {
  definePath,
  formatTimestamp,
  type JsonValue,
  type LogicalResponse,
  listResponse,
  PAGE_FIELDS,
  type PathDefinition,
  pageOf,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { parseCertificate, plainHex, withColons } from "@strongroom/x509";
import { detailedList, type Page } from "../paging.ts";
import { readCertificate } from "./certificate-row.ts";
import { listSerials, type SerialFolder } from "./serial-folder.ts";

const MAX_SERIALS = 100_000;
const MAX_DETAILED = 10_000;

type Lister = (context: RequestContext, page: Page) => Promise<LogicalResponse> | LogicalResponse;

export const certListPaths: readonly PathDefinition[] = [
  listPath("certs", "the stored certificates", serialsIn("certs")),
  listPath("certs/detailed", "the stored certificates with their names and validity", listDetails),
  listPath("certs/revoked", "the revoked certificates", serialsIn("revoked")),
  // Vault has these for revocations that cross clusters. Here all nodes share one state, so none is ever queued.
  listPath("certs/unified-revoked", "the revoked certificates", serialsIn("revoked")),
  listPath("certs/revocation-queue", "pending revocations, of which there are never any", () => listResponse([])),
];

function listPath(pattern: string, noun: string, list: Lister): PathDefinition {
  return definePath({
    pattern,
    fields: PAGE_FIELDS,
    operations: {
      list: { summary: `List ${noun}.`, handler: (context, _request, fields) => list(context, pageOf(fields)) },
    },
    synopsis: `Lists ${noun}.`,
    description: "The list contains serial numbers. Read a long list in pages, with after and limit.",
  });
}

function serialsIn(folder: SerialFolder): Lister {
  return async (context, page) => listResponse((await boundedList(context, folder, page, MAX_SERIALS)).map(withColons));
}

async function listDetails(context: RequestContext, page: Page): Promise<LogicalResponse> {
  const info = new Map<string, JsonValue>();
  for (const serial of await boundedList(context, "certs", page, MAX_DETAILED)) {
    const parsed = await parseCertificate(present(readCertificate(context.storage, serial), "a listed row exists").der);
    info.set(withColons(serial), {
      common_name: parsed.commonName,
      dns_names: parsed.altNames.dns,
      issuer: parsed.issuerText,
      key_type: parsed.key.type,
      key_bits: parsed.key.bits,
      not_before: formatTimestamp(parsed.notBeforeMs),
      not_after: formatTimestamp(parsed.notAfterMs),
    });
    await context.storage.pacer.step();
  }
  return detailedList(info);
}

async function boundedList(
  { storage }: RequestContext,
  folder: SerialFolder,
  page: Page,
  max: number,
): Promise<string[]> {
  const serials = await listSerials(storage, folder, {
    after: plainHex(page.after),
    limit: Math.min(page.limit, max + 1),
  });
  if (serials.length > max)
    throw refused(`the list has more than ${max} entries; read it in pages with after and limit`);
  return serials;
}
