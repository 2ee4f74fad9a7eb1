/** The machines of the year's cluster, and what their operator knows. */
import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import { present, type ReportedCondition } from "@strongroom/runtime";
import type { Machine, Network } from "../install/machine.ts";

export const PASSWORD = "a password for the year";
export const BACKUPS = "/mnt/common/backups";
export const BALANCER = "vault.example.org";
/** The dynamic linker expands the variable. */
const FAKETIME = "/usr/$LIB/faketime/libfaketimeMT.so.1";
const PATIENCE_MS = 120_000;

export interface Status {
  readonly is_self: boolean;
  readonly strongroom_commit: string;
  readonly conditions: readonly ReportedCondition[];
  readonly conditions_unseen: readonly string[];
}

export class Site {
  /** The machines that run. */
  machines: Machine[] = [];
  shares: readonly string[] = [];
  /** The release that a new machine gets. */
  release: "old" | "new" = "old";
  /** The variables of the operator's shell. */
  readonly env: Record<string, string> = {};
  readonly #network: Network;
  #clock: Readonly<Record<string, string>> = {};
  #days = 0;

  constructor(network: Network) {
    this.#network = network;
  }

  get first(): Machine {
    return present(this.machines[0], "a machine runs");
  }

  /** Returns the standard output. Throws unless the line ends with 0 or `code`. */
  run(machine: Machine, line: string, { input = "", code = 0 } = {}): Promise<string> {
    const env = { VAULT_ADDR: `https://${machine.address}:8200`, ...this.#clock, ...this.env };
    return machine.shell(`${line} || test $? = ${code}`, { input, env });
  }

  async newMachine(): Promise<Machine> {
    const machine = await this.#network.machine("systemd");
    await this.#setClock(machine);
    await this.install(machine);
    this.machines.push(machine);
    return machine;
  }

  async install({ shell }: Machine): Promise<void> {
    await shell(`ln -sf /opt/share/${this.release}/bin/strongroom /usr/local/bin/strongroom`);
  }

  /** Gives each join line in `printed` to a new machine, at which no one has logged in. */
  async join(printed: string): Promise<void> {
    for (const input of printed.match(/srsetup\.\S+/g) ?? [])
      await this.run(await this.newMachine(), "env -u VAULT_TOKEN strongroom setup -join", { input });
  }

  async lose(machine: Machine): Promise<void> {
    await machine.powerOff();
    this.machines = this.machines.filter((each) => each !== machine);
  }

  /** Cuts the power of all machines, and brings it back after some days. */
  async reboot(days: number): Promise<void> {
    this.#days += days;
    if (days > 0)
      this.#clock = { LD_PRELOAD: FAKETIME, FAKETIME: `+${this.#days}d`, FAKETIME_DONT_FAKE_MONOTONIC: "1" };
    for (const machine of this.machines) await this.#setClock(machine);
    for (const machine of this.machines) await machine.powerOff();
    for (const machine of this.machines) await machine.powerOn();
    for (const { shell } of this.machines) await soon(() => shell("systemctl is-active strongroom"));
  }

  async unseal(machine: Machine, command = "strongroom operator unseal"): Promise<void> {
    // An election discards the shares that were given.
    await soon(async () => {
      let out = "";
      for (const input of this.shares.slice(0, 2)) out = await this.run(machine, command, { input });
      assert.match(out, /Sealed +false/);
    });
  }

  async logIn(): Promise<void> {
    const command = "strongroom login -token-only -method=userpass username=admin";
    this.env["VAULT_TOKEN"] = (await soon(() => this.run(this.first, command, { input: PASSWORD }))).trim();
  }

  async status(machine: Machine): Promise<Status> {
    return JSON.parse(await this.run(machine, "strongroom status -format=json", { code: 2 })) as Status;
  }

  /**
   * Waits until `status` at each node has these open conditions, and at most those of `also`. Without any, it must have no
   * doubt either. With some, it may not be silent even once.
   */
  async expect(kinds: readonly string[], also: readonly string[] = []): Promise<void> {
    for (const machine of this.machines) {
      let wasSilent = false;
      await soon(async () => {
        const { conditions, conditions_unseen: unseen } = await this.status(machine);
        const isSilent = conditions.length + unseen.length === 0;
        const said = `${machine.address} says ${JSON.stringify([conditions, unseen])}, not ${kinds.join()}`;
        wasSilent ||= isSilent;
        const open = conditions.filter(({ kind, state }) => state === "open" && !also.includes(kind));
        assert.deepEqual(new Set(open.map(({ kind }) => kind)), new Set(kinds), said);
        assert(isSilent || kinds.length > 0, said);
      });
      assert(!wasSilent || kinds.length === 0, `${machine.address} was silent about ${kinds.join()}`);
    }
  }

  /** Restores the backup that the cluster calls good, and opens it with today's shares. */
  async expectHealthy(): Promise<void> {
    await this.expect([]);
    const machine = present(this.machines.at(-1), "a machine runs");
    const url = await this.run(
      machine,
      "strongroom read -field=last_snapshot_url sys/storage/raft/snapshot-auto/status/main",
    );
    const file = url.trim().replace("file://", "");
    await this.run(machine, `strongroom operator raft snapshot restore -hold -data-dir=$(mktemp -d) ${file}`);
    await this.run(machine, `strongroom operator raft snapshot drill ${file}`, {
      input: this.shares.slice(0, 2).join("\n"),
    });
    assert.equal(await this.run(machine, "strongroom kv get -field=user secret/app"), "alice");
  }

  async #setClock({ shell }: Machine): Promise<void> {
    const folder = "/etc/systemd/system/strongroom.service.d";
    const lines = Object.entries(this.#clock).map(([name, value]) => `Environment=${name}=${value}\n`);
    await shell(`mkdir -p ${folder}; cat >${folder}/clock.conf`, { input: `[Service]\n${lines.join("")}` });
  }
}

/** Repeats `check` until it passes. Each attempt starts a program, so the pauses are long. */
export async function soon<T>(check: () => Promise<T>): Promise<T> {
  const endMs = performance.now() + PATIENCE_MS;
  for (;;) {
    try {
      return await check();
    } catch (error) {
      if (performance.now() > endMs) throw error;
      await setTimeout(2000);
    }
  }
}
