#!/bin/sh
# The entrypoint of the image. Like the published image, it pauses if it has no arguments.
[ $# -gt 0 ] || set -- pause

# An SCTP server exits if the kernel has no SCTP. Pause instead, so that its pod gets ready.
if [ "$1" = porter ] && [ -e /no-sctp ]; then set -- pause; fi

exec /bin/agnhost "$@"
