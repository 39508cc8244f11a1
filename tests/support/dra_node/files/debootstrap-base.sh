#!/bin/sh
# Builds a stand-in for the Python base image, from the machine's own release and mirror.
# Debian's Python is too old, so the one below PREFIX is copied. Usage: debootstrap-base.sh TAG PREFIX
set -eu
release=$(. /etc/os-release && echo "$VERSION_CODENAME")
sources() { apt-get indextargets --no-release-info --format "\$($1)" "Release: $release" "Created-By: Packages" "$2"; }
mirror=$(sources REPO_URI "Component: main" | head -n 1)
components=$(sources COMPONENT "Repo-URI: $mirror" | sort -u | paste -s -d ,)

container=$(buildah from --signature-policy="$SIGNATURE_POLICY" scratch)
root=$(buildah mount "$container")
mkdir -p "$root/etc/dpkg/dpkg.cfg.d"
echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/no-fsync"
env -u TMPDIR debootstrap --variant=minbase --components="$components" --include=ca-certificates "$release" "$root" "$mirror"
cp -a "$2/." "$root/usr/local"
# Scripts name the interpreter by the path that it was installed under.
sed -i '1s|.*|#!/usr/local/bin/python|' "$root/usr/local/bin/pip"
(
    cd "$root"
    # What names this machine or its mirror, then what slim images leave out.
    rm -rf etc/hostname etc/resolv.conf etc/apt/sources.list var/lib/apt/lists var/cache/apt var/log/*
    rm -rf usr/share/doc usr/share/info usr/share/locale usr/share/man usr/local/conda-meta
)
buildah config --env PATH=/usr/local/bin:/usr/sbin:/usr/bin --env LANG=C.UTF-8 "$container"
buildah commit --rm --signature-policy="$SIGNATURE_POLICY" "$container" "$1"
