#!/bin/sh
# The first process of a node, in new mount, PID, network and UTS namespaces. Usage: boot.sh FOLDER PROGRAMS
set -eu
folder=$1
files=$(dirname "$0")

# Programs of the node use their default paths, which are short enough for sockets wherever FOLDER is.
# Without --no-mtab, mount would first create the machine's /run/mount.
mount --no-mtab -t tmpfs -o mode=755 tmpfs /run
mkdir -p /run/cdi /run/node /run/programs /run/sysctl "$folder/lib" "$folder/log" "$folder/reports"
cp "$files/containerd.toml" "$files/veth-cni" "$folder"
install -D -t "$folder/lib/cni-config" "$files/network.conflist"
mount --bind "$folder" /run/node
mount --bind "$2" /run/programs
mount --bind /run/node/lib /var/lib
mount --bind /run/node/log /var/log

# These have no namespace, and kubelet sets them for the whole machine unless it reads the values that it wants.
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    copy=$(mktemp /run/sysctl/XXXXXX)
    echo "${setting#*=}" >"$copy"
    mount --bind "$copy" "/proc/sys/${setting%=*}"
done

# The bridge of the pods has the address of the Service `kubernetes`. There is no route out of the node.
ip link set lo up
ip link add pods address 02:00:0a:00:00:01 up type bridge
ip address add 10.0.0.1/16 dev pods

echo booted
exec /run/programs/probe
