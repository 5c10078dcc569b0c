#!/bin/sh
# The entrypoint of the image.

# An SCTP server exits if the kernel has no SCTP. Pause instead, so that its pod gets ready.
if [ "$1" = porter ] && [ -e /no-sctp ]; then set -- pause; fi

exec /bin/agnhost "$@"
