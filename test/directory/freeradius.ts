/** FreeRADIUS for a test file. */
import { execFileSync } from "node:child_process";
import { SERVICE_PASSWORD, Service } from "../../packages/secrets/src/testing/service.ts";
import { PASSWORD } from "./slapd.ts";

export class FreeRadius extends Service {
  /** Has ada with the Filter-Id Admins, and `entries` in the syntax of the file `users`. */
  constructor(entries: readonly string[] = []) {
    const ada = `ada Cleartext-Password := "${PASSWORD}"\n\tFilter-Id := "Admins", Message-Authenticator := 0x00`;
    super("freeradius", probe, { users: `${[ada, ...entries].join("\n\n")}\n` });
  }

  get config(): object {
    return { host: "127.0.0.1", port: this.port, secret: SERVICE_PASSWORD };
  }
}

async function probe(port: number): Promise<void> {
  const input = `User-Name=ada,User-Password="${PASSWORD}",Message-Authenticator=0x00`;
  execFileSync("radclient", ["-r1", "-t0.3", `127.0.0.1:${port}`, "auth", SERVICE_PASSWORD], { input, stdio: "pipe" });
}
