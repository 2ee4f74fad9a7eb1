/** Health tells the truth: after any steps, each file is current or health names it. */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { rmSync, writeFileSync } from "node:fs";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { VirtualHost } from "./testing/virtual-host.ts";

const FILES = ["a", "cert", "key", "id", "child", "sink"] as const;
type File = (typeof FILES)[number];
type Group = { readonly identity_id: string; readonly turns: readonly unknown[] };

const secret = fc.constantFrom("a", "b");
const file = fc.constantFrom(...FILES);
const action = fc.oneof(
  { arbitrary: fc.record({ kind: fc.constant("write"), secret }), weight: 3 },
  { arbitrary: fc.record({ kind: fc.constant("toggle right"), secret }), weight: 2 },
  { arbitrary: fc.record({ kind: fc.constantFrom("delete", "edit"), file }), weight: 2 },
  { arbitrary: fc.record({ kind: fc.constant("kill") }), weight: 2 },
  {
    arbitrary: fc.record({ kind: fc.constantFrom("toggle commands", "toggle outage", "toggle turn", "revoke") }),
    weight: 6,
  },
);
const steps = fc.array(fc.tuple(action, fc.constantFrom(0, 0, 1, 7, 40)), { minLength: 4, maxLength: 12 });
type Action = typeof action extends fc.Arbitrary<infer Value> ? Value : never;

/** The agent asks about a certificate once a minute, and notices everything else sooner. */
const NOTICE_SECONDS = 62;
const RECOVERY_SECONDS = 75;
const ROLE = "auth/approle/role/short";
const PAIR = 'pkiCert "pki/issue/web" "common_name=a.test" "ttl=5m"';

/** An agent with one file of each kind, and an application that copies the files to `NAME.loaded` at each command. */
class Scene {
  readonly #host: VirtualHost;
  readonly #config: string;
  readonly #values = { a: "a0", b: "b0" };
  readonly #toggled = new Set<string>();
  #writes = 0;
  #isPairDamaged = false;

  constructor(host: VirtualHost, { persists, waits, inTurn }: Record<"persists" | "waits" | "inTurn", boolean>) {
    const value = (name: string): string => `{{ with secret "secret/${name}" }}{{ .Data.data.value }}{{ end }}`;
    const load = (...names: string[]): string => {
      const copies = names.map((name) => `cp ${name} ${name}.loaded`).join(" && ");
      return host.command(`test ! -e broken && ${copies}${names.length > 1 ? " && cat cert key >> pairs" : ""}`);
    };
    const cache = `cache { persist "file" { path = "${host.path("cache")}", key_file = "${host.path("cache-key")}" } }`;
    this.#host = host;
    this.#config = [
      host.template("a", value("a"), load("a")),
      host.template("cert", `{{ with ${PAIR} }}{{ .Cert }}{{ end }}`, load("cert", "key")),
      host.template(
        "key",
        `${value("b")}\n{{ with ${PAIR} }}{{ .Key }}{{ end }}`,
        `${load("cert", "key")}\n${waits ? 'wait = "2s:5s"' : ""}`,
      ),
      host.template("id", `{{ with secret "${ROLE}/secret-id" "" }}{{ .Data.secret_id }}{{ end }}`, load("id")),
      host.template("child", '{{ with secret "auth/token/create" "ttl=2m" }}{{ .Auth.ClientToken }}{{ end }}'),
      persists ? cache : "",
      inTurn ? 'rollout { group = "g", min_healthy_time = "1s" }' : "",
    ].join("\n");
  }

  async prepare(): Promise<void> {
    await this.#host.mountCa("pki");
    await this.#host.ask(ROLE, { secret_id_ttl: "100s" });
    for (const [name, value] of Object.entries(this.#values)) await this.#host.put(name, value);
    await this.#start();
    await this.#host.pass(1);
  }

  async take(step: Action): Promise<void> {
    const host = this.#host;
    switch (step.kind) {
      case "write":
        this.#values[step.secret] = `${step.secret}${++this.#writes}`;
        return host.put(step.secret, this.#values[step.secret]);
      case "delete":
      case "edit":
        this.#isPairDamaged ||= step.file === "cert" || step.file === "key";
        if (step.kind === "edit") writeFileSync(host.path(step.file), "edited");
        else rmSync(host.path(step.file), { force: true });
        expect(host.states[step.file]).not.toBe("current");
        return;
      case "kill":
        return this.#start();
      case "revoke": {
        const serial = this.#certificate()?.serialNumber.replace(/..(?!$)/g, "$&:");
        return void (serial && (await host.ask("pki/revoke", { serial_number: serial })));
      }
      case "toggle right":
        return this.#toggle(step.secret);
      case "toggle commands":
      case "toggle outage":
      case "toggle turn":
        return this.#toggle(step.kind);
    }
  }

  async mend(): Promise<void> {
    for (const fault of this.#toggled) await this.#toggle(fault);
    for (const { identity_id } of await this.#groups())
      await this.#host.ask("sys/rollouts/resume", { group: "g", identity_id });
  }

  /** Returns the files that are not current, though health does not name them. */
  async lies(): Promise<File[]> {
    // A credential may be due just now. Without the turn of another instance, no file waits for long.
    const isBusy = (): boolean => Object.values(this.#host.states).some((state) => /waiting|updating/.test(state));
    for (let seconds = 0; seconds < 20 && isBusy(); seconds++) await this.#host.pass(1);
    const hasTurns = (await this.#groups()).some(({ turns }) => turns.length > 0);
    const { states, health } = this.#host;
    const lies: File[] = [];
    for (const name of FILES) {
      const isNamed = ["pending", "stale", "failing"].includes(states[name] ?? "");
      if (isNamed) expect(health.healthy).toBe(false);
      else if (!(await this.#isCurrent(name, hasTurns && states[name] === "waiting").catch(() => false)))
        lies.push(name);
    }
    return lies;
  }

  /** Each run of the command must have seen a certificate with its own key, unless a step has damaged one of them. */
  checkPairs(): void {
    if (this.#isPairDamaged) return;
    for (const pair of (this.#host.read("pairs") ?? "").split(/(?=-----BEGIN CERTIFICATE)/)) {
      expect(new X509Certificate(pair).checkPrivateKey(createPrivateKey(pair))).toBe(true);
    }
  }

  #start(): Promise<void> {
    return this.#host.start(this.#config, `sink "file" { config = { path = "${this.#host.path("sink")}" } }`);
  }

  async #toggle(fault: string): Promise<void> {
    const host = this.#host;
    const isOn = !this.#toggled.delete(fault);
    if (isOn) this.#toggled.add(fault);
    if (fault === "toggle outage") host.cutOff(isOn);
    else if (fault === "toggle turn") await this.#holdTurn(isOn);
    else if (fault !== "toggle commands") await host.allow(["a", "b"].filter((name) => this.#toggled.has(name)));
    else if (isOn) writeFileSync(host.path("broken"), "");
    else rmSync(host.path("broken"));
  }

  /** Another instance of the group takes its turn, or ends it. */
  async #holdTurn(isHeld: boolean): Promise<void> {
    const host = this.#host;
    const login = await host.ask("auth/approle/login", {
      role_id: host.read("role-id"),
      secret_id: host.read("secret-id"),
    });
    const own = { group: "g", host: "host", instance: "other", turn: "other" };
    if (isHeld) await host.ask("sys/rollouts/take", { ...own, timeout: "1h", urgent: true }, login["client_token"]);
    else await host.ask("sys/rollouts/finish", { ...own, result: "healthy" }, login["client_token"]);
  }

  async #groups(): Promise<readonly Group[]> {
    return (await this.#host.ask("sys/rollouts"))["groups"] as unknown as Group[];
  }

  #certificate(): X509Certificate | undefined {
    const text = this.#host.read("cert") ?? "";
    return text.includes("BEGIN") ? new X509Certificate(text) : undefined;
  }

  /** Asks the node and the disk, never the agent. A file that awaits its turn may have an old value, but no ended credential. */
  async #isCurrent(name: File, awaitsTurn: boolean): Promise<boolean> {
    const host = this.#host;
    const text = host.read(name) ?? "";
    if (name === "child" || name === "sink")
      return Number((await host.ask("auth/token/lookup", { token: text }))["ttl"]) > 0;
    if (host.read(`${name}.loaded`) !== text) return false;
    if (name === "a") return awaitsTurn || text === this.#values.a;
    if (name === "id") {
      const { expiration_time: end = "" } = await host.ask(`${ROLE}/secret-id/lookup`, { secret_id: text });
      return Date.parse(end) > host.time.wallMs();
    }
    const certificate = new X509Certificate(host.read("cert") ?? "");
    const stored = await host.ask(`pki/cert/${certificate.serialNumber.replace(/..(?!$)/g, "$&-")}`);
    if (Number(stored["revocation_time"]) > 0 || certificate.validToDate.getTime() <= host.time.wallMs()) return false;
    return (
      name === "cert" ||
      ((awaitsTurn || text.startsWith(`${this.#values.b}\n`)) && certificate.checkPrivateKey(createPrivateKey(text)))
    );
  }
}

describe("health", () => {
  it("names each file that is not current, and all become current once the faults end", async () => {
    const settings = fc.record({ persists: fc.boolean(), waits: fc.boolean(), inTurn: fc.boolean() });
    const property = fc.asyncProperty(settings, steps, async (setting, taken) => {
      const host = await VirtualHost.create();
      try {
        const scene = new Scene(host, setting);
        await scene.prepare();
        for (const [step, seconds] of taken) {
          await scene.take(step);
          await host.pass(seconds);
        }
        await host.pass(NOTICE_SECONDS);
        expect(await scene.lies()).toEqual([]);
        await scene.mend();
        await host.pass(RECOVERY_SECONDS);
        expect([await scene.lies(), host.health.healthy]).toEqual([[], true]);
        expect(host.states).toEqual(Object.fromEntries(FILES.map((name) => [name, "current"])));
        scene.checkPairs();
      } finally {
        await host.close();
      }
    });
    await fc.assert(property, { numRuns: 20, endOnFailure: true });
  }, 600_000);
});
