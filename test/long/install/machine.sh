#!/bin/sh
# machine.sh FOLDER INIT DISK: becomes the first process of a throw-away machine; machine.ts gives it namespaces of its
# own. Its root is an overlay of this one, whose changes are in the folder DISK. FOLDER/share is its /opt/share, and
# FOLDER/common its /mnt/common. INIT is systemd or none.
set -eu
folder=$1 init=$2 root=$3
[ -d "$root/upper" ] && is_new=false || is_new=true
mkdir -p "$root/upper" "$root/work" "$root/merged"
mount -t overlay overlay -o "lowerdir=/,upperdir=$root/upper,workdir=$root/work" "$root/merged"
cd "$root/merged"
mkdir -p dev proc run sys tmp opt/share mnt/common .old
mount -o bind,ro "$folder/share" opt/share
mount -o bind "$folder/common" mnt/common
# The settings of the kernel and its devices stay out of reach.
mount -t proc proc proc
mount -o bind,ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys
for place in dev run tmp; do mount -t tmpfs tmpfs $place; done
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/tty dev/
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=0666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
pivot_root . .old
cd /
umount -l /.old
ip link set lo up
if [ "$init" = none ]; then
  touch /run/booted
  # The shell waits for the servers that are left to it.
  while :; do sleep 3600; done
fi

# systemd starts only its journal, and what a test enables.
mount -t cgroup2 cgroup2 /sys/fs/cgroup
if $is_new; then
  rm -rf /usr/lib/systemd/system/*.wants /etc/systemd/system/* /usr/lib/systemd/system-generators /etc/fstab
fi
printf '[Unit]\nDefaultDependencies=no\n' | tee /etc/systemd/system/sysinit.target >/etc/systemd/system/basic.target
printf '[Unit]\nWants=systemd-journald.service\n' >/etc/systemd/system/multi-user.target
touch /run/booted
exec env container=test /usr/lib/systemd/systemd --unit=multi-user.target
