# The words in names of variables, flags and keys. `DB_HOST`, `dbHost` and `--db-host` all are "db host".

# A key that ends with one of these holds an address.
address: [addr, addrs, address, addresses, broker, brokers, dsn, endpoint, endpoints, host, hosts, hostname, server, servers, upstream, uri, uris, url, urls]

# These often do. They are not enough for a Service with a common name.
weakAddress: [backend, connect, connection, curl, h, ip, join, master, members, nodes, peers, proxy, seeds, service, services, source, svc, target, targets, voters, wget]

commonNames: [admin, api, app, backend, cache, client, controller, data, database, default, main, manager, master, metrics, proxy, server, service, test, ui, web, webhook, worker]

# The value of a key with one of these is never connected to.
notDialed:
# The workload's own address
- adv
- advertise
- advertised
- announce
- listen
- listeners
- external url
- public url
- root url
# Lists of who may connect, or of what needs no proxy
- allowed hosts
- allow origin
- allowed origins
- cors
- no proxy
- noproxy
- non proxy hosts
- trusted
- whitelist
# Names in certificates and tokens
- audience
- audiences
- common name
- dns names
- dnsnames
- san
- sans
- alt names
- principal
# Where a browser is sent
- redirect uri
- redirect uris
- redirect url
# Text for people
- description
- example
- runbook

# Nor is the value of a key that ends with one of these.
notDialedLast: [image, images, pass, passwd, password, pw, pwd]

# The value of a key with one of these is connected to in some programs, so it is a hint.
doubtful: [bind, callback, server name, servername]

# A key or a port with one of these is for the members of a cluster, so a workload may connect to itself there.
members: [bus, cluster, controller, dist, election, epmd, follower, followers, gossip, internode, join, member, memberlist, members, membership, peer, peers, quorum, raft, ring, seed, seeds, transport, voters]

# A key or a port with one of these is for scrapers.
metrics: [exporter, metric, metrics, monitoring, prom, prometheus, stats, telemetry]

# A port under a key with one of these is used beside the main port, not in its place.
sidePorts: [admin, debug, health, jmx, management, mgmt, replication, status]

# A key that ends with one of these names a place to download from.
repositories: [mirror, registry, repo, repositories, repository]

# A port with one of these is for the kubelet or for kubectl port-forward.
diagnostics: [admin, debug, health, healthcheck, healthz, jmx, live, liveness, livez, management, pprof, probe, probes, profiling, readiness, ready, readyz, status]

# The value of a key with one of these is mostly for browsers, so the audit does not fail if it is denied.
links: [avatar, docs, documentation, favicon, help, homepage, icon, imprint, link, logo, next public, nuxt public, privacy, react app, support, terms, vite, vue app]
