/**
 * Tells certificate logins of a mount's revocations. Only issuers with their private key count, also deleted ones: any mount can
 * import a CA's certificate, and must not lock out its clients.
 */
import type {
  CertificateName,
  KeptRevocation,
  LogicalStorage,
  RevocationPage,
  Revoker,
  RowReader,
} from "@strongroom/logical";
import { equalBytes } from "@strongroom/runtime";
import { isIssuedBy, partsOf } from "@strongroom/x509";
import { listSerials } from "../certificates/serial-folder.ts";
import { allFormerRevoked, allFormerSigners, formerRevoked, formerSigners } from "../issuers/former-issuers.ts";
import { type Issuer, storedIssuers } from "../issuers/issuer-row.ts";
import { readRevocation } from "./revocation-row.ts";

/** The `signer` of a kept revocation, as JSON. `certificate` is that of a CA, in base64. */
type Signer =
  | { readonly kind: "itself"; readonly certificate: string }
  | { readonly kind: "issuer"; readonly certificate: string; readonly keyIdentifier: string };

const PAGE_SERIALS = 128;

export const revoker: Revoker = { hasRevoked, list, matches };

/** A certificate of another CA costs only cached rows. */
function hasRevoked(storage: RowReader, { serial, authorityKeyId, der }: CertificateName): boolean {
  const issuers = ownIssuers(storage);
  const revokedIssuers = [
    ...issuers.flatMap((issuer) => (issuer.revokedMs !== undefined && issuer.serial === serial ? [issuer.der] : [])),
    ...formerRevoked(storage, serial),
  ];
  if (revokedIssuers.some((each) => der === undefined || equalBytes(each, der))) return true;
  const present = issuers.filter(({ keyIdentifier }) => authorityKeyId === "" || keyIdentifier === authorityKeyId);
  const signers = present.length > 0 ? present : formerSigners(storage, authorityKeyId);
  const revocation = signers.length === 0 ? undefined : readRevocation(storage, serial);
  return signers.some(
    ({ authority, parts }) => authority === revocation?.authority && (der === undefined || isIssuedBy(der, parts)),
  );
}

async function list(storage: LogicalStorage, after: string): Promise<RevocationPage> {
  const issuers = ownIssuers(storage);
  const signers = [...issuers, ...(await allFormerSigners(storage))];
  const serials = await listSerials(storage, "revoked", { after, limit: PAGE_SERIALS });
  const issued = serials
    .flatMap((serial) => readRevocation(storage, serial) ?? [])
    .flatMap((revocation) =>
      signers
        .filter(({ authority }) => authority === revocation.authority)
        .map(({ certificate, keyIdentifier }) => kept(revocation, { kind: "issuer", certificate, keyIdentifier })),
    );
  const revokedIssuers =
    after === ""
      ? [...issuers.filter(({ revokedMs }) => revokedMs !== undefined), ...(await allFormerRevoked(storage))]
      : [];
  const own = revokedIssuers.map((issuer) => kept(issuer, { kind: "itself", certificate: issuer.certificate }));
  return { revocations: [...own, ...issued], next: serials.at(-1) };
}

function matches(text: string, { authorityKeyId, der }: CertificateName): boolean {
  const signer = JSON.parse(text) as Signer;
  const ca = Buffer.from(signer.certificate, "base64");
  if (signer.kind === "itself") return der === undefined || equalBytes(ca, der);
  if (authorityKeyId !== "" && authorityKeyId !== signer.keyIdentifier) return false;
  return der === undefined || isIssuedBy(der, partsOf(ca));
}

function kept({ serial, notAfterMs }: Omit<KeptRevocation, "signer">, signer: Signer): KeptRevocation {
  return { serial, notAfterMs, signer: JSON.stringify(signer) };
}

function ownIssuers(storage: RowReader): readonly Issuer[] {
  return storedIssuers(storage).filter(({ keyId }) => keyId !== "");
}
