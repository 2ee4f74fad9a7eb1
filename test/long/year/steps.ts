/** The events of the year. Each begins and ends with a healthy cluster, and mends it only as the manual or a remedy says. */
import assert from "node:assert/strict";
import { present } from "@strongroom/runtime";
import type { Machine } from "../install/machine.ts";
import { sharesIn } from "../install/setup-trials.ts";
import { BACKUPS, BALANCER, PASSWORD, type Site, soon } from "./site.ts";

const DIAGNOSE = "strongroom operator diagnose -config=/etc/strongroom";
const SHARES = "-key-shares=3 -key-threshold=2";
const WHILE_SEALED = ["member_sealed"];

export const STEPS: Readonly<Record<string, (site: Site) => Promise<void>>> = {
  async setup(site) {
    const command = `strongroom setup -yes ${SHARES} -backups=${BACKUPS} -tls-alt-name=${BALANCER}`;
    const printed = await site.run(await site.newMachine(), command, { input: PASSWORD });
    site.shares = sharesIn(printed);
    site.env["STRONGROOM_CA_FINGERPRINT"] = found(/(?<=CA_FINGERPRINT=)\w+/, printed);
    await site.join(printed);
    await site.logIn();
    await site.run(site.first, "strongroom kv put secret/app user=alice");
  },

  async reboot(site) {
    await site.reboot(0);
    await site.expect(["sealed"], WHILE_SEALED);
    await site.unseal(site.first);
  },

  async upgrade(site) {
    site.release = "new";
    for (const machine of site.machines) {
      await site.install(machine);
      assert.match(
        await site.run(machine, DIAGNOSE, { code: 2 }),
        /\[warning\] +The server runs .*, but this command is/,
      );
      assert.match(await site.run(machine, "strongroom setup"), /^Updated .*restart and unseal it/s);
      assert.equal(await machine.shell("systemctl show -P TimeoutStartUSec strongroom"), "infinity\n");
      await machine.shell("grep -qF /var/log/strongroom/audit.log /etc/logrotate.d/strongroom");
    }
    for (const machine of site.machines) await machine.shell("systemctl stop strongroom");
    for (const machine of site.machines)
      await machine.shell("mount -t tmpfs tmpfs /opt/share/old; systemctl start strongroom");
    for (const machine of site.machines) {
      await site.unseal(machine);
      assert.equal(
        (await site.status(machine)).strongroom_commit,
        found(/(?<=commit )\w+/, await machine.shell("strongroom version")),
      );
    }
    await soon(async () =>
      assert.equal(
        (await site.run(site.first, "strongroom operator raft list-peers")).match(/ true +false /g)?.length,
        3,
      ),
    );
    await site.expect([]);
    await soon(() =>
      site.run(site.first, `strongroom write sys/plan voters=3 shared_backups=true tls_names=${BALANCER}`),
    );
    // 0.5.0 has given the balancer's name only to the first node.
    for (const machine of site.machines)
      await soon(() => site.run(machine, `strongroom status -tls-server-name=${BALANCER}`));
  },

  async rekey(site) {
    const give = async (flags: string): Promise<string> => {
      let out = "";
      for (const input of site.shares.slice(0, 2))
        out = await site.run(site.first, `strongroom operator rekey ${flags}`, { input });
      return out;
    };
    await site.run(site.first, `strongroom operator rekey -init ${SHARES}`);
    site.shares = sharesIn(await give("-"));
    await give("-verify -");
  },

  /** The first machine starts without its data disk, and its operator tries the wrong things first. */
  async mount(site) {
    const machine = site.first;
    await machine.shell("systemctl stop strongroom");
    await assert.rejects(site.run(machine, "strongroom server -config=/etc/strongroom"), /belongs to user/);
    await machine.shell("mount -t tmpfs -o mode=700 tmpfs /var/lib/strongroom; systemctl start strongroom");
    const local = "env -u STRONGROOM_CA_FINGERPRINT VAULT_CACERT=/var/lib/strongroom/https-ca.crt";
    await assert.rejects(site.run(machine, `${local} strongroom operator init`), /waits for a join token/);
    await assert.rejects(site.run(machine, "strongroom setup"), /has had a cluster/);
    assert.match(await site.run(machine, `${local} ${DIAGNOSE}`, { code: 1 }), /If its disk is not mounted/);
    await machine.shell("systemctl stop strongroom; umount /var/lib/strongroom; systemctl start strongroom");
    await site.unseal(machine);
  },

  async replace(site) {
    const leader = await soon(() => leaderOf(site));
    await site.lose(leader);
    await site.expect(["member_offline", "no_failure_tolerance"]);
    const { conditions } = await site.status(site.first);
    await site.run(site.first, found(/strongroom operator raft remove-peer [^`]+/, JSON.stringify(conditions)));
    await site.expect(["voters_differ"]);
    const input = await site.run(site.first, "strongroom setup join-line");
    const machine = await site.newMachine();
    // The server's user would get another number here than the owner of the shared folder has.
    await machine.shell("echo 'SYS_UID_MAX 800' >>/etc/login.defs");
    await site.run(machine, "strongroom setup -join", { input });
    await site.run(machine, `strongroom status -tls-server-name=${BALANCER}`);
  },

  async certificates(site) {
    await site.reboot(85);
    await site.expect(["sealed", "certificate_expiring"], WHILE_SEALED);
    await site.unseal(site.first);
    await site.logIn();
    await site.expectHealthy();
    await site.reboot(280);
    const refusal = await site.run(site.first, "strongroom status 2>&1", { code: 1 });
    await site.unseal(site.first, found(/strongroom operator unseal .*/, refusal));
    await site.logIn();
  },

  async disk(site) {
    const machine = site.first;
    await machine.resizeDisk(Number(await machine.shell("df -m --output=used / | tail -1")) + 400);
    await machine.shell("fallocate -l 390M /var/junk");
    await soon(async () => assert.match(await site.run(machine, "strongroom status"), /disk_low/));
    await site.expect(["disk_low", "audit_device_paused"], ["audit_deleted_early"]);
    await machine.shell("rm /var/junk");
    await machine.resizeDisk(8192);
  },

  async restore(site) {
    const token = (await site.run(site.first, "strongroom token create -orphan -field=token")).trim();
    await site.run(site.first, `strongroom operator raft snapshot save ${BACKUPS}/last.snap`);
    await site.run(site.first, `VAULT_TOKEN=${token} strongroom token revoke -self`);
    await soon(() => site.first.shell("tail -n 9 /var/log/strongroom/audit.log | grep revoke-self | grep -q response"));
    for (const machine of site.machines) {
      await machine.shell(
        `logrotate --force /etc/logrotate.d/strongroom; cp -r /var/log/strongroom /mnt/common/audit-${machine.address}`,
      );
    }
    for (const machine of site.machines) await site.lose(machine);

    const restore = { input: site.shares.join("\n"), code: 3 };
    await site.join(await site.run(await site.newMachine(), `strongroom setup -restore=${BACKUPS}/last.snap`, restore));
    await site.expect(["restore_hold", "restore_unreconciled"], ["backup_outdated"]);
    const lookUp = () => site.run(site.first, `VAULT_TOKEN=${token} strongroom token lookup`);
    await lookUp();
    const hold = (line: string, code = 0) => site.run(site.first, `strongroom operator raft hold ${line}`, { code });
    assert.doesNotMatch(await hold("reconcile /mnt/common/audit-*", 2), /lack the stream/);
    await assert.rejects(lookUp(), /403/);
    const { tasks } = JSON.parse(await hold("status -format=json")) as { tasks: readonly { path: string }[] };
    if (tasks.length > 0) await hold(`done ${tasks.map(({ path }) => `'${path}'`).join(" ")}`);
    await hold("release");
    await soon(() => site.run(site.first, DIAGNOSE));
  },
};

async function leaderOf(site: Site): Promise<Machine> {
  for (const machine of site.machines) if ((await site.status(machine)).is_self) return machine;
  throw new Error("no node leads");
}

function found(pattern: RegExp, text: string): string {
  return present(pattern.exec(text)?.[0], `${pattern.source} is in: ${text}`);
}
