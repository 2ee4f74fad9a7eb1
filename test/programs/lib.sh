# Sourced by the scripts beside it: SCRIPT FOLDER PORT [more]. Each installs what is missing, makes a throw-away instance in
# FOLDER, and becomes the server itself by exec: the process id that the caller got is the server's, and SIGTERM ends it.
set -euo pipefail
[ $# -ge 2 ] || { echo "usage: $(basename "$0") FOLDER PORT" >&2; exit 2; }
if [ "${TEST_SUITE:-}" = quick ]; then
  echo "A quick test starts no service: move this test to test/services, or list it in test/tools/vitest/suites.ts" >&2
  exit 2
fi
# Root installs the servers, and other users run them.
umask 022
if [ "$(id -u)" = 0 ]; then cache=/var/cache; else cache=${XDG_CACHE_HOME:-$HOME/.cache}; fi
cache+=/strongroom-services
mkdir -p "$1"
dir=$(realpath "$1") port=$2
password=${PASSWORD:-parts}

# need COMMAND PACKAGE...: installs the Debian packages if the command is missing, or if their installation was interrupted
need() {
  local command=$1
  shift
  if [ "$(id -u)" != 0 ]; then
    if command -v "$command" >/dev/null; then return; fi
    echo "$command is missing: apt-get install $*" >&2
    exit 1
  fi
  # While another test installs a package, its command exists before its libraries and users do.
  exec 9>/tmp/strongroom-services.lock
  flock 9
  local states
  states=$(dpkg-query -W -f '${db:Status-Status} ' "$@" 2>/dev/null || true)
  if ! command -v "$command" >/dev/null || [[ $states =~ half|unpacked|triggers ]]; then
    export DEBIAN_FRONTEND=noninteractive
    # apt refuses to run after an interrupted dpkg. It then repairs what dpkg alone cannot.
    dpkg --configure -a >&2 || true
    if [ -z "$(find "$cache/apt-updated" -mmin -60 2>/dev/null)" ]; then
      apt-get update -qq >&2
      mkdir -p "$cache"
      touch "$cache/apt-updated"
    fi
    apt-get -o DPkg::Lock::Timeout=300 install -y -qq --fix-broken --no-install-recommends "$@" >&2
  fi
  exec 9>&-
}

# cached NAME PROGRAM INSTALLER...: runs the installer, which creates $cache/NAME/PROGRAM, unless it has succeeded before.
# An interrupted installation starts again from nothing. Afterwards every user can read and run the files.
cached() {
  local target=$cache/$1 program=$2
  shift 2
  mkdir -p "$cache"
  chmod a+rx "$cache"
  (
    flock 8
    if [ ! -e "$target/.installed" ] || [ ! -x "$target/$program" ]; then
      rm -rf "$target"
      "$@" >&2
      touch "$target/.installed"
    fi
    # The umask is not enough: micromamba links files from its own cache, with the modes that they have there.
    find "$target" ! -type l \( ! -perm -a=r -o -perm -u=x ! -perm -a=x \) -exec chmod a+rX {} +
  ) 8>"$target.lock"
}

# maven_jars FOLDER: copies the dependencies of the pom.xml on standard input to FOLDER/lib
maven_jars() {
  mkdir -p "$1"
  cat >"$1/pom.xml"
  need mvn maven
  MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC ${MAVEN_OPTS:-}" \
    mvn --quiet --batch-mode --file "$1/pom.xml" dependency:copy-dependencies -DoutputDirectory="$1/lib"
}

# forge COMMAND PACKAGE...: installs packages from conda-forge, and sets $bin to the command's folder
forge() {
  cached "$2" "bin/$1" forge_install "${@:2}"
  bin=$cache/$2/bin
}

forge_install() {
  if ! command -v micromamba >/dev/null; then
    echo "$1 is missing: install micromamba, which then installs it from conda-forge" >&2
    exit 1
  fi
  flock "$cache/micromamba.lock" micromamba create -y -q -p "$cache/$1" -c conda-forge "$@"
}

# go_command COMMAND PACKAGE VERSION: builds a command of a Go module once, and prints its path
go_command() {
  cached "$1-$3" "$1" go_install "$cache/$1-$3" "$2@$3"
  echo "$cache/$1-$3/$1"
}

# These commands run for milliseconds, so they are built without optimization. Equal flags let them share compiled packages.
go_quickly() {
  CGO_ENABLED=0 GOGC=400 go "$1" -trimpath -gcflags='all=-N -l -dwarf=false' -ldflags='-s -w' "${@:2}"
}

go_install() { GOBIN=$1 go_quickly install "${@:2}"; }

# as USER COMMAND...: runs it as that user when we are root (several servers refuse root), else as we are
as() {
  local user=$1
  shift
  if [ "$(id -u)" = 0 ]; then
    HOME=$dir setpriv --reuid="$user" --regid="$(id -g "$user")" --init-groups "$@"
  else
    "$@"
  fi
}

# become USER COMMAND...: the same, in place of this shell
become() {
  local user=$1
  shift
  if [ "$(id -u)" = 0 ]; then
    HOME=$dir exec setpriv --reuid="$user" --regid="$(id -g "$user")" --init-groups "$@"
  else
    exec "$@"
  fi
}

# own USER: hands FOLDER to the user
own() { if [ "$(id -u)" = 0 ]; then chown -R "$1" "$dir"; fi; }
