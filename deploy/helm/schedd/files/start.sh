#!/bin/sh
# Starts the pod's node. Beside it, undoes the drain of pre-stop.sh as soon as the node answers,
# waits until it has caught up, and then leaves the mark without which the pod is not ready.
set -eu
node=${POD_NAME##*-}
volume=/var/lib/schedd

settle() {
    while [ -e "$volume/undraining" ]; do
        case $(schedctl node get "$node" -o json 2> /dev/null) in
        # Undraining would cancel the node's removal.
        *NODE_STATE_LEAVING*) rm -f "$volume/undraining" ;;
        *NODE_STATE_*) schedctl node undrain "$node" >&2 && rm -f "$volume/undraining" ;;
        esac
        sleep 1
    done
    until sh /etc/schedd/config/ask.sh /caughtupz; do sleep 1; done
    : > /tmp/settled
}

rm -f /tmp/settled
# Under another name, so that a late undrain cannot delete the mark of the next drain.
[ ! -e "$volume/drained" ] || mv "$volume/drained" "$volume/undraining"
settle &

config=/etc/schedd/config/node-$node.yaml
# By itself Node lets its heap take only half of a limit. Your own NODE_OPTIONS come last, and win.
# A node that has the setting node.memory sizes its heap from that instead.
if [ -n "${MEMORY_LIMIT_MIB:-}" ] && [ -z "${SCHEDD_MEMORY:-}" ] && ! grep -q '^  memory:' "$config"; then
    export NODE_OPTIONS="--max-old-space-size=$((MEMORY_LIMIT_MIB * 3 / 4)) ${NODE_OPTIONS:-}"
fi
exec schedd --config "$config"
