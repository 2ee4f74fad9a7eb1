/** MIT Kerberos for a test file, with curl as its client. */
import { execFile, execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { SERVICE_PASSWORD, Service } from "@strongroom/network/testing";

export const SERVICE = "HTTP/localhost";

export class Kdc extends Service {
  constructor() {
    super("kdc", (port) => once(connect(port, "127.0.0.1").end().resume(), "close"));
  }

  addPrincipal(name: string, realm = "EXAMPLE.ORG"): void {
    this.#run("kadmin.local", ["-r", realm, "addprinc", "-pw", SERVICE_PASSWORD, name]);
  }

  /** Gives `SERVICE` a new key of this type, also for its sessions, and returns a keytab with it in base64. */
  newKeytab(type = "aes256-cts-hmac-sha1-96"): string {
    const file = join(this.folder, "service.keytab");
    rmSync(file, { force: true });
    this.#run("kadmin.local", ["setstr", SERVICE, "session_enctypes", type]);
    this.#run("kadmin.local", ["ktadd", "-k", file, "-e", `${type}:normal`, SERVICE]);
    return readFileSync(file, "base64");
  }

  kinit(principal: string): void {
    this.#run("kinit", [principal], `${SERVICE_PASSWORD}\n`);
  }

  async curl(...args: readonly string[]): Promise<string> {
    return (await promisify(execFile)("curl", ["-sS4", "--negotiate", "-u", ":", ...args], { env: this.environment }))
      .stdout;
  }

  /** A new Authorization header of the user of the last `kinit`. */
  async authorization(): Promise<string> {
    const echo = createServer(({ headers: { authorization } }, response) => {
      if (authorization === undefined) response.writeHead(401, { "WWW-Authenticate": "Negotiate" });
      response.end(authorization);
    });
    await once(echo.listen(0, "127.0.0.1"), "listening");
    return this.curl(`http://localhost:${(echo.address() as AddressInfo).port}/`).finally(() => echo.close());
  }

  /** The variables of the Kerberos programs. */
  get environment(): NodeJS.ProcessEnv {
    const config = join(this.folder, "krb5.conf");
    return {
      PATH: process.env["PATH"],
      KRB5_CONFIG: config,
      KRB5_KDC_PROFILE: config,
      KRB5CCNAME: join(this.folder, "cache"),
    };
  }

  #run(program: string, args: readonly string[], input = ""): void {
    execFileSync(program, args, { env: this.environment, input, stdio: "pipe" });
  }
}
