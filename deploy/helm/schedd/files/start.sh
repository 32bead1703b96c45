#!/bin/sh
# Starts the pod's node, and undoes the drain of pre-stop.sh as soon as the node answers.
set -eu
node=${POD_NAME##*-}
volume=/var/lib/schedd

undrain() {
    while [ -e "$volume/undraining" ]; do
        case $(schedctl node get "$node" -o json 2> /dev/null) in
        # Undraining would cancel the node's removal.
        *NODE_STATE_LEAVING*) rm -f "$volume/undraining" ;;
        *NODE_STATE_*) schedctl node undrain "$node" >&2 && rm -f "$volume/undraining" ;;
        esac
        sleep 1
    done
}

# Under another name, so that a late undrain cannot delete the mark of the next drain.
[ ! -e "$volume/drained" ] || mv "$volume/drained" "$volume/undraining"
[ ! -e "$volume/undraining" ] || undrain &

exec schedd --config "/etc/schedd/config/node-$node.yaml"
