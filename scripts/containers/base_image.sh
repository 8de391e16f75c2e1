#!/bin/bash
# base_image.sh FOLDER NAME: makes a base image from this machine's Node, npm, bash and busybox, so that none is pulled.
set -eu
root=$1
mkdir -p "$root"/{usr/bin,usr/lib,etc,tmp,root}
chmod 1777 "$root/tmp"
ln -s usr/bin "$root/bin"
node=$(node -p process.execPath)
cp "$node" "$(command -v bash)" "$(command -v busybox)" "$root/usr/bin"
libraries=$(ldd "$node" "$(command -v bash)" | grep -oP '\s\K/\S+' | sort -u)
cp -L --parents $libraries "$(dirname "$(grep /libc.so <<<"$libraries")")/librt.so.1" "$root"
cp -r "$(dirname "$(realpath "$(command -v npm)")")/.." "$root/usr/lib/npm"
ln -s ../lib/npm/bin/npm-cli.js "$root/usr/bin/npm"
# The default base image has neither nc nor busybox's shell, which would run its own nc.
ln -s bash "$root/usr/bin/sh"
for name in $(busybox --list | grep -vxE 'busybox|nc|sh'); do ln -s busybox "$root/usr/bin/$name"; done
echo 'root:x:0:0::/root:/bin/sh' >"$root/etc/passwd"
tar -C "$root" -c . | podman import --quiet --change ENV=PATH=/usr/bin - "$2"
rm -r "$root"
