#!/bin/sh
# Succeeds if the admin port of the pod's node answers the path $1 with 200.
set -eu
case $POD_IP in
*:*) address=[$POD_IP]:$ADMIN_PORT ;;
*) address=$POD_IP:$ADMIN_PORT ;;
esac
if [ -z "${SCHEDCTL_AUTHORITY:-}" ]; then
    # Not wget's own -T, at which Debian's build crashes.
    exec timeout 4 busybox wget -q -Y off -O /dev/null "http://$address$1" 2> /dev/null
fi

# BusyBox cannot show a client certificate. The node's own does for one.
own=/etc/schedd/tls/node-${POD_NAME##*-}
printf 'GET %s HTTP/1.0\r\n\r\n' "$1" |
    timeout 4 openssl s_client -quiet -connect "$address" -cert "$own.pem" -key "$own.key" 2> /dev/null |
    grep -q '^HTTP/1.1 200 '
