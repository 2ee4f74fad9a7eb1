/** FreeRADIUS for tests. */
import { execFileSync } from "node:child_process";
import { SERVICE_PASSWORD, type Service } from "@strongroom/network/testing";
import { PASSWORD } from "./slapd.ts";

/** Has ada with the Filter-Id Admins, and `entries` in the syntax of the file `users`. */
export function radiusService(entries: readonly string[]): ConstructorParameters<typeof Service> {
  const ada = `ada Cleartext-Password := "${PASSWORD}"\n\tFilter-Id := "Admins", Message-Authenticator := 0x00`;
  return ["freeradius", probe, { users: `${[ada, ...entries].join("\n\n")}\n` }];
}

export function radiusConfig(port: number): object {
  return { host: "127.0.0.1", port, secret: SERVICE_PASSWORD };
}

async function probe(port: number): Promise<void> {
  const input = `User-Name=ada,User-Password="${PASSWORD}",Message-Authenticator=0x00`;
  execFileSync("radclient", ["-r1", "-t0.3", `127.0.0.1:${port}`, "auth", SERVICE_PASSWORD], { input, stdio: "pipe" });
}
