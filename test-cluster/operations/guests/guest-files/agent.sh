# Runs the host's commands in a guest, one at a time. It reads each script from a virtual serial
# port, and answers with the exit code and the output. Both texts travel as one line of Base64.

ln -sf /media/supplies/home/* /root/
port=/dev/virtio-ports/agent
until [ -e $port ]; do sleep 0.2; done
exec 3<> $port
echo ready >&3
while read -r script <&3; do
  base64 -d <<< "$script" > /run/agent-script
  timeout 20m bash -e -o pipefail /run/agent-script < /dev/null > /run/agent-output 2>&1 3>&-
  echo "$? $(base64 -w 0 /run/agent-output)" >&3
done
