# shellcheck shell=sh
# Prepares a node for a DNS cache, as NodeLocal DNSCache does. The bridge stands in for a dummy interface.
ip link add nodelocaldns type bridge
ip address add 169.254.20.10/32 dev nodelocaldns
nft 'table ip nodelocaldns {
  chain untracked {
    ip daddr 169.254.20.10 meta l4proto { tcp, udp } th dport 53 notrack
    ip saddr 169.254.20.10 meta l4proto { tcp, udp } th sport 53 notrack
  }
  chain prerouting { type filter hook prerouting priority raw; jump untracked; }
  chain output { type filter hook output priority raw; jump untracked; }
}'
