#!/bin/sh
# Restores a backup into the pod's volume before its node first starts. The arguments are those of
# `schedctl backup restore`, which also repeats a restore that was interrupted.
set -eu

config=/etc/schedd/config/node-${POD_NAME##*-}.yaml

# A dry run must never end: the node would start, and found an empty cluster.
case " $* " in *" --dry-run "*)
    trap 'exit 1' TERM
    if [ "${POD_NAME##*-}" = 1 ]; then
        schedctl backup restore -c "$config" --scratch /var/lib/schedd "$@" || true
    fi
    echo "dry run: no node starts; the first pod's log has the report, then uninstall the release"
    sleep 2147483647 &
    wait
    exit 1
    ;;
esac

# A new cluster serves only after all its nodes have started. So if one answers, this pod has lost
# its volume since, and gets newer data from the others.
if [ ! -e /var/lib/schedd/data ] && schedctl node list --timeout 5s > /dev/null 2>&1; then
    echo "the cluster runs: nothing is restored"
    exit 0
fi
exec schedctl backup restore --if-empty -c "$config" "$@"
