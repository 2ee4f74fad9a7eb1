/** The CA that certifies the listeners of all nodes: one encrypted system row, as JSON with a version. */
import type { Barrier } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";

/** The certificate and key of the cluster's HTTPS authority, as PEM. */
export interface HttpsAuthority {
  readonly caPem: string;
  /** Secret. */
  readonly caKeyPem: string;
}

const PATH = "core/https-authority";
const ROW = new JsonRow<HttpsAuthority>("the HTTPS authority", { version: 1 });

export function readHttpsAuthority(tx: Transaction, barrier: Barrier): HttpsAuthority | undefined {
  return ROW.read(barrier.view(tx, SYSTEM_SCOPE), PATH);
}

export function writeHttpsAuthority(tx: Transaction, barrier: Barrier, authority: HttpsAuthority): void {
  ROW.write(barrier.view(tx, SYSTEM_SCOPE), PATH, authority);
}
