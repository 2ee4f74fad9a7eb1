/** Certificates, revocation lists and OCSP responses, made by the openssl program. */
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export interface Issued {
  readonly certFile: string;
  readonly keyFile: string;
  readonly cert: string;
  readonly key: string;
  readonly x509: X509Certificate;
}

interface IssueOptions {
  /** Default: self-signed. */
  readonly by?: Issued;
  readonly extensions?: readonly string[];
  /** Further arguments of `openssl req`, separated by spaces. */
  readonly flags?: string;
}

/** The database of a CA. */
interface Statuses {
  readonly good?: readonly Issued[];
  readonly revoked?: readonly Issued[];
}

export const CA = "basicConstraints=critical,CA:TRUE";

/** Sections for the flag `-crlexts`. */
const CRL_EXTENSIONS =
  "[delta]\n2.5.29.27=critical,ASN1:INTEGER:1\n[partial]\nissuingDistributionPoint=critical,onlyCA:TRUE\n";

export class Openssl {
  readonly #directory = mkdtempSync(join(tmpdir(), "strongroom-openssl-"));
  #count = 0;

  constructor() {
    this.#write(
      "config",
      `[req]\ndistinguished_name=none\n[none]\n[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\n${CRL_EXTENSIONS}`,
    );
  }

  /** Valid for 30 days. */
  issue(subject: string, { by, extensions = [], flags = "" }: IssueOptions = {}): Issued {
    const base = join(this.#directory, String(++this.#count));
    const [certFile, keyFile] = [`${base}.crt`, `${base}.key`];
    const key =
      flags.includes("-key ") || flags.includes("-newkey") ? "" : "-newkey ec -pkeyopt ec_paramgen_curve:P-256";
    this.#run(
      `req -x509 -config config -nodes -utf8 ${key} ${flags}`,
      [
        ["-subj", subject, "-out", certFile, "-keyout", keyFile],
        by === undefined ? [] : ["-CA", by.certFile, "-CAkey", by.keyFile],
        ...extensions.map((extension) => ["-addext", extension]),
      ].flat(),
    );
    const cert = readFileSync(certFile, "utf8");
    return { certFile, keyFile, cert, key: readFileSync(keyFile, "utf8"), x509: new X509Certificate(cert) };
  }

  crl(issuer: Issued, revoked: readonly Issued[], flags = ""): string {
    this.#writeIndex({ revoked });
    return this.#run(`ca -config config -gencrl -crldays 1 ${flags}`, [
      "-cert",
      issuer.certFile,
      "-keyfile",
      issuer.keyFile,
    ]).toString();
  }

  /** Valid for an hour. */
  ocspResponse(
    request: Uint8Array,
    { issuer, signer, ...statuses }: Statuses & { issuer: Issued; signer: Issued },
  ): Buffer {
    this.#writeIndex(statuses);
    this.#write("request", request);
    this.#run("ocsp -index index -reqin request -respout response -nmin 60", [
      "-CA",
      issuer.certFile,
      "-rsigner",
      signer.certFile,
      "-rkey",
      signer.keyFile,
    ]);
    return readFileSync(join(this.#directory, "response"));
  }

  close(): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #writeIndex({ good = [], revoked = [] }: Statuses): void {
    const line =
      (status: string, revokedAt: string) =>
      ({ x509: { serialNumber } }: Issued) =>
        `${status}\t491231000000Z\t${revokedAt}\t${serialNumber}\tunknown\t/CN=${serialNumber}\n`;
    this.#write("index", [...good.map(line("V", "")), ...revoked.map(line("R", "200101000000Z"))].join(""));
  }

  #write(name: string, contents: string | Uint8Array): void {
    writeFileSync(join(this.#directory, name), contents);
  }

  #run(command: string, more: readonly string[]): Buffer {
    return execFileSync("openssl", [...command.trim().split(/ +/), ...more], { cwd: this.#directory, stdio: "pipe" });
  }
}
