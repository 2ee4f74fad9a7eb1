/** Builds the Debian package from the files of an archive. It adds the user, the directories and the systemd units. */
import { execFileSync } from "node:child_process";
import { chmodSync, copyFileSync, cpSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { VERSION } from "@strongroom/runtime";
import { commitTime } from "./archive-formats.ts";

/** Where each shell looks for the completions of packages. */
const COMPLETIONS = {
  bash: "usr/share/bash-completion/completions/strongroom",
  zsh: "usr/share/zsh/vendor-completions/_strongroom",
  fish: "usr/share/fish/vendor_completions.d/strongroom.fish",
};
const UNITS = ["strongroom.service", "strongroom-agent.service"];
const SCRIPTS = ["postinst", "prerm", "postrm"];

/** Creates the package in `release`. */
export function debianPackage(root: string, release: string, files: string, architecture: string): void {
  const name = `strongroom_${VERSION}_${architecture}`;
  const directory = join(release, "staging", name);
  const place = (path: string): string => {
    const target = join(directory, path);
    mkdirSync(dirname(target), { recursive: true });
    return target;
  };
  rmSync(directory, { recursive: true, force: true });
  cpSync(files, place("usr/lib/strongroom"), { recursive: true });
  symlinkSync("../lib/strongroom/bin/strongroom", place("usr/bin/strongroom"));
  copyFileSync(join(root, "LICENSE"), place("usr/share/doc/strongroom/copyright"));
  for (const [shell, path] of Object.entries(COMPLETIONS)) {
    writeFileSync(place(path), execFileSync(join(root, "bin/strongroom"), ["completion", shell]));
  }
  const source = join(root, "packaging/debian");
  for (const unit of UNITS) copyFileSync(join(source, unit), place(`usr/lib/systemd/system/${unit}`));
  copyFileSync(join(source, "strongroom.hcl"), place("etc/strongroom/strongroom.hcl"));
  writeFileSync(place("DEBIAN/control"), control(directory, architecture));
  writeFileSync(place("DEBIAN/conffiles"), "/etc/strongroom/strongroom.hcl\n");
  for (const script of SCRIPTS) copyFileSync(join(source, script), place(`DEBIAN/${script}`));
  execFileSync("chmod", ["-R", "u+rwX,go+rX,go-w", directory]);
  for (const script of SCRIPTS) chmodSync(join(directory, "DEBIAN", script), 0o755);
  execFileSync("dpkg-deb", ["--build", "--root-owner-group", "-Zgzip", directory, join(release, `${name}.deb`)], {
    env: { ...process.env, SOURCE_DATE_EPOCH: commitTime(root) },
    stdio: ["ignore", "ignore", "inherit"],
  });
}

function control(directory: string, architecture: string): string {
  const kibibytes = execFileSync("du", ["-sk", directory], { encoding: "utf8" }).split("\t")[0];
  return `Package: strongroom
Version: ${VERSION}
Architecture: ${architecture}
Maintainer: The Strongroom authors
Installed-Size: ${kibibytes}
Depends: libatomic1, libc6 (>= 2.28), libgcc-s1, libstdc++6, passwd
Recommends: ca-certificates, logrotate, systemd
Section: admin
Priority: optional
Description: Distributed, highly available secrets server
 Stores secrets encrypted, releases them as policies allow, and keeps working
 while a majority of its nodes is up. Clients of HashiCorp Vault and OpenBao
 work unchanged. The package brings the Node that runs the server.
`;
}
