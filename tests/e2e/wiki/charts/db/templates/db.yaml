{{ include "server" (dict "root" . "name" "db" "service" "db") }}
