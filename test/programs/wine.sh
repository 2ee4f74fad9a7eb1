#!/usr/bin/env bash
# wine.sh FOLDER COMMAND...: runs `wine` or `wineserver` with its arguments, in the working directory. Needs root.
# Windows programs see FOLDER, which holds the working directory, under the same path on drive Z.
# Node needs the Wine of Debian 13, so the first call installs that system into the cache. WINE_ROOT names one that exists.
command=("${@:2}")
set -- "${1:?usage: wine.sh FOLDER COMMAND...}" 0
. "$(dirname "$0")/lib.sh"

install_wine() {
  need debootstrap debootstrap
  local mirror
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
  debootstrap --variant=minbase --include=wine,wine64 trixie "$cache/wine" "$mirror"
}

root=${WINE_ROOT:-$cache/wine}
[ -n "${WINE_ROOT-}" ] || [ -e "$root/.installed" ] || cached wine usr/bin/env install_wine

# Node for Windows cannot use a pipe of Linux, so files stand in for the standard streams.
streams=$(mktemp -d -p "$dir" .streams-XXXXXX)
trap 'rm -rf "$streams"' EXIT
touch "$streams"/{in,out,err}
[ -t 0 ] || cat >"$streams/in"

export WINEPREFIX=${WINEPREFIX:-$dir/wine} WINEDEBUG=-all LC_ALL=C.UTF-8 XDG_RUNTIME_DIR=/tmp
unshare --mount sh -ec '
  root=$1 folder=$2
  shift 2
  mount -t proc proc "$root/proc"
  mount --rbind /dev "$root/dev"
  mount --mkdir --bind "$folder" "$root$folder"
  exec chroot "$root" /usr/bin/env --chdir="$PWD" "$@"
' wine.sh "$root" "$dir" "${command[@]}" <"$streams/in" >>"$streams/out" 2>>"$streams/err" &
program=$!
tail -c +1 -s 0.05 -f --pid=$program "$streams/out" &
output=$!
tail -c +1 -s 0.05 -f --pid=$program "$streams/err" >&2 &
errors=$!
status=0
wait $program || status=$?
wait $output $errors
exit $status
