/** The certificates and keys for connections to the cluster. Their files may be replaced while the agent runs. */

import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { type ClientTls, followAuthorities, followKeyPair } from "@strongroom/network/tls";
import type { Clock } from "@strongroom/runtime";
import { decodeTextLoosely } from "@strongroom/runtime";
import type { ClusterConfig } from "../config/agent-config.ts";
import { AgentError, orFail } from "../errors.ts";

const MAX_AGE_MS = 1000;

/** Returns a function that gives the settings of at most a second ago. Throws `AgentError` if a file cannot be read now. */
export function followTls(cluster: ClusterConfig, clock: Clock): () => ClientTls {
  const look = followFiles(cluster, clock);
  let current = look();
  let lookedAtMs = clock.monotonicMs();
  return () => {
    if (clock.monotonicMs() - lookedAtMs >= MAX_AGE_MS) [current, lookedAtMs] = [look(), clock.monotonicMs()];
    return current;
  };
}

function followFiles(cluster: ClusterConfig, clock: Clock): () => ClientTls {
  const { caCert, caPath, clientCert: cert, clientKey: key, serverName, skipVerify } = cluster;
  if ((cert === undefined) !== (key === undefined)) throw new AgentError("a client certificate needs its key");
  return orFail("cannot read the TLS files for the cluster", () => {
    const ca = authoritiesOf(cluster);
    // An empty text would select the system's authorities.
    if (ca()?.trim() === "") throw new Error(`${caCert ?? caPath} holds no certificate`);
    const keyPair = cert && key ? followKeyPair({ cert, key }, read, clock) : undefined;
    return () => ({ ca: ca(), ...keyPair?.(), serverName, insecure: skipVerify });
  });
}

function authoritiesOf({ caCert, caCertBytes, caPath }: ClusterConfig): () => string | undefined {
  if (caCert !== undefined) return followAuthorities(caCert, read);
  if (caCertBytes !== undefined || caPath === undefined) return () => caCertBytes;
  return followAuthorities(caPath, (folder) => filesIn(folder).map(read).join("\n"));
}

function read(path: string): string {
  return decodeTextLoosely(readFileSync(path));
}

function filesIn(folder: string): readonly string[] {
  return readdirSync(folder)
    .map((name) => join(folder, name))
    .filter((path) => statSync(path).isFile());
}
