#!/bin/sh
# Drains the pod's node before it gets SIGTERM, and leaves a mark for start.sh to undo that.
# If the cluster does not answer in time, the pod stops anyway.
set -eu
node=${POD_NAME##*-}
volume=/var/lib/schedd

if [ -e "$volume/undraining" ]; then
    mv "$volume/undraining" "$volume/drained" || true
fi
case $(schedctl node get "$node" -o json) in
# The mark comes first: a drain can take effect although its answer is lost.
*NODE_STATE_ACTIVE*) : > "$volume/drained" ;;
esac
# A drain by an operator has no mark, and outlasts the pod.
[ -e "$volume/drained" ] || exit 0

timeout "$DRAIN_SECONDS" schedctl node drain "$node" --reason "pod $POD_NAME stops" --wait
