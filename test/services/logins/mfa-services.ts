/** Emulators of Duo, Okta and PingID on one HTTPS port. Each checks its caller's credentials, and rings the same phone. */
import { createHmac } from "node:crypto";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import type { Issued } from "./openssl.ts";

export const SECRET = "a-shared-secret-of-at-least-32-bytes";
export const PASSCODE = "123456";

export class MfaServices {
  /** The users who were sent a push message. */
  rung: string[] = [];
  approves = true;
  /** The secret as the services know it. */
  secret = SECRET;
  readonly #server: Server;

  constructor({ cert, key }: Issued) {
    this.#server = createServer({ cert, key }, (request, response) => {
      void text(request).then((body) => {
        const answer = this.#answer(request, body);
        response.writeHead(answer === undefined ? 401 : 200, { "content-type": "application/json" });
        response.end(typeof answer === "string" ? answer : JSON.stringify(answer ?? {}));
      });
    });
  }

  /** Returns the settings of a method of each type. */
  async listen(): Promise<Readonly<Record<string, object>>> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    const { port } = this.#server.address() as AddressInfo;
    const file = `use_base64_key=${btoa(SECRET)}\nuse_signature=true\ntoken=t\norg_alias=org\nidp_url=https://127.0.0.1:${port}/pingid\n`;
    return {
      duo: { api_hostname: `127.0.0.1:${port}`, integration_key: "id", secret_key: SECRET, push_info: "from=a b*~" },
      okta: { org_name: "127", base_url: `0.0.1:${port}`, api_token: SECRET },
      pingid: { settings_file_base64: btoa(file) },
    };
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  /** Undefined for wrong credentials. */
  #answer(request: IncomingMessage, body: string): object | string | undefined {
    const url = new URL(`https://${request.headers.host}${request.url}`);
    if (url.pathname === "/pingid/rest/4/authonline/do") return this.#pingid(body);
    return url.pathname.startsWith("/auth/v2/")
      ? this.#duo(request, url, new URLSearchParams(body))
      : this.#okta(request, url);
  }

  #duo({ headers, method }: IncomingMessage, { host, pathname }: URL, form: URLSearchParams): object | undefined {
    const escaped = (value: string) =>
      value.replace(/[^\w.~-]/g, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`);
    const parameters = [...form]
      .map(([name, value]) => `${name}=${escaped(value)}`)
      .sort()
      .join("&");
    const signature = createHmac("sha512", this.secret).update(
      `${headers.date}\n${method}\n${host}\n${pathname}\n${parameters}`,
    );
    if (headers.authorization !== `Basic ${btoa(`id:${signature.digest("hex")}`)}`) return undefined;
    if (pathname.endsWith("/preauth")) return { stat: "OK", response: { result: "auth" } };
    const allows = form.get("factor") === "push" ? this.#ring(form.get("username")) : form.get("passcode") === PASSCODE;
    return { stat: "OK", response: { result: allows ? "allow" : "deny" } };
  }

  /** The id of a user is its login in hexadecimal. Its first phone, `drawer`, never answers. */
  #okta({ headers, method }: IncomingMessage, url: URL): object | undefined {
    if (headers.authorization !== `SSWS ${this.secret}`) return undefined;
    const [id, ...rest] = url.pathname.split("/").slice(4);
    const login = /^profile\.login eq "([^"]*)"$/.exec(url.searchParams.get("filter") ?? "")?.[1];
    if (id === undefined) return login === undefined ? [] : [{ id: Buffer.from(login).toString("hex") }];
    switch (`${method} ${rest.join("/")}`) {
      case "GET factors":
        return ["sms", "drawer", "push"].map((name) => ({
          id: name,
          factorType: name === "sms" ? name : "push",
          status: "ACTIVE",
        }));
      case "POST factors/drawer/verify":
      case "GET factors/drawer/transactions/1":
        return { factorResult: "WAITING", _links: { poll: { href: new URL("transactions/1", url).href } } };
      case "POST factors/push/verify":
        this.#ring(Buffer.from(id, "hex").toString());
        return { factorResult: "WAITING", _links: { poll: { href: new URL("transactions/1", url).href } } };
      case "GET factors/push/transactions/1":
        return { factorResult: this.approves ? "SUCCESS" : "REJECTED" };
      default:
        return undefined;
    }
  }

  /** With another secret, it acts as an impostor that approves everything. */
  #pingid(jwt: string): string {
    const signed = (input: string) => `${input}.${createHmac("sha256", this.secret).update(input).digest("base64url")}`;
    const [header, payload = ""] = jwt.split(".");
    const { reqBody } = JSON.parse(Buffer.from(payload, "base64url").toString()) as { reqBody: { userName: string } };
    const approves = jwt !== signed(`${header}.${payload}`) || this.#ring(reqBody.userName);
    const responseBody = { errorId: approves ? 200 : 20_549, errorMsg: approves ? "" : "denied" };
    return signed(`${header}.${Buffer.from(JSON.stringify({ responseBody })).toString("base64url")}`);
  }

  #ring(username: string | null): boolean {
    this.rung.push(username ?? "");
    return this.approves;
  }
}
