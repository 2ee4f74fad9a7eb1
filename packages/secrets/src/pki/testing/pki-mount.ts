/** An in-memory PKI mount with the requests that most tests need. */
import { assert } from "@strongroom/runtime";
import { toPem } from "@strongroom/x509/pem";
import { newRequest } from "@strongroom/x509/testing";
import { EffectMount } from "../../testing/effect-mount.ts";
import { pkiFactory } from "../backend.ts";

/** The members of the responses that carry a certificate, a CSR or a CRL. */
export interface Reply {
  readonly certificate: string;
  readonly issuing_ca: string;
  readonly ca_chain: readonly string[];
  readonly private_key: string;
  readonly serial_number: string;
  readonly expiration: number;
  readonly issuer_id: string;
  readonly key_id: string;
  readonly csr: string;
  readonly crl: string;
  readonly keys: readonly string[];
}

/** Returns a CSR in PEM, for a new key by default. The subject and the extensions are in OpenSSL's notation. */
export function csrFor(subject: string, extensions: readonly string[] = [], key?: string): string {
  return toPem("CERTIFICATE REQUEST", newRequest(subject, extensions, key));
}

export class PkiMount extends EffectMount {
  constructor() {
    super(pkiFactory);
    this.config = { defaultLeaseTtlSeconds: 3600, maxLeaseTtlSeconds: 100 * 8760 * 3600 };
  }

  /** With the issuer "root", and the role "any" that allows all host names. */
  static async withRoot(fields: object = {}): Promise<{ mount: PkiMount; root: Reply }> {
    const mount = new PkiMount();
    const root = await mount.root({ issuer_name: "root", ...fields });
    await mount.ok("POST roles/any", { allow_any_name: true, key_type: "ec" });
    return { mount, root };
  }

  /** Throws unless the request succeeds. */
  async ok(request: string, body?: unknown, query?: Readonly<Record<string, string>>): Promise<Reply> {
    const { status, error, text } = await this.ask(request, body, query);
    assert(status < 300, `${request}: ${status} ${error}`);
    return JSON.parse(text || "{}") as Reply;
  }

  /** The text of a refusal. */
  async error(request: string, body?: unknown): Promise<string | undefined> {
    return (await this.ask(request, body)).error;
  }

  async bytes(request: string, body?: Uint8Array): Promise<Uint8Array> {
    const response = await this.respond(request, body);
    assert(response.kind === "raw", `${request} has a raw response`);
    return response.body;
  }

  root(fields: object = {}): Promise<Reply> {
    return this.ok("POST root/generate/exported", {
      common_name: "Test Root",
      key_type: "ec",
      ttl: "8760h",
      ...fields,
    });
  }

  /** Signs a CA for `child`, which gets the role "any". The result's `issuer_id` is that in `child`. */
  async intermediate(child: PkiMount, fields: object = {}): Promise<Reply> {
    const { csr } = await child.ok("POST intermediate/generate/internal", {
      common_name: "Intermediate",
      key_type: "ec",
    });
    const signed = await this.ok("POST root/sign-intermediate", { csr, ttl: "100h", ...fields });
    const imported = (await child.data("POST intermediate/set-signed", signed)) as { imported_issuers: [string] };
    await child.ok("POST roles/any", { allow_any_name: true, key_type: "ec" });
    return { ...signed, issuer_id: imported.imported_issuers[0] };
  }

  issue(fields: object = {}, path = "issue/any"): Promise<Reply> {
    return this.ok(`POST ${path}`, { common_name: "www.example.com", ...fields });
  }

  /** Issues a certificate and revokes it. */
  async revoked(fields: object = {}): Promise<Reply> {
    const leaf = await this.issue(fields);
    await this.ok("POST revoke", { serial_number: leaf.serial_number });
    return leaf;
  }
}
