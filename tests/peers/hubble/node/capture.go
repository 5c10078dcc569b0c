package main

import (
	"encoding/binary"
	"log"
	"net/netip"
	"strings"
	"syscall"
	"time"

	"github.com/cilium/cilium/pkg/monitor"
	monitorAPI "github.com/cilium/cilium/pkg/monitor/api"
	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
	"golang.org/x/sys/unix"
	"k8s.io/utils/lru"
)

// firstClientPort is the start of the kernel's default range of ephemeral ports.
const firstClientPort = 32768

// The local cluster's ranges for Services. A packet keeps such an address only if the Service has no endpoints, and
// Cilium drops it then.
var services4, services6 = netip.MustParsePrefix("10.96.0.0/16"), netip.MustParsePrefix("fd00:10:96::/112")

// socket is one end of a connection.
type socket struct {
	protocol, ip string
	port         uint16
}

// capture reports the packets of this node's pods as Cilium's datapath does: after the translation of Service
// addresses, and of TCP only those that open or close a connection.
func capture(events chan<- event) {
	all := binary.NativeEndian.Uint16([]byte{0, syscall.ETH_P_ALL})
	descriptor := must(syscall.Socket(syscall.AF_PACKET, syscall.SOCK_DGRAM, int(all)))
	check(syscall.SetsockoptInt(descriptor, syscall.SOL_SOCKET, syscall.SO_RCVBUFFORCE, 16<<20))
	go logDrops(descriptor)
	go func() {
		servers := lru.New(16384)
		buffer := make([]byte, 256)
		for {
			length, from, err := syscall.Recvfrom(descriptor, buffer, 0)
			if err == syscall.EINTR {
				continue
			}
			check(err)
			if e, ok := parse(buffer[:length]); ok && e.locate(descriptor, from.(*syscall.SockaddrLinklayer)) && e.track(servers) {
				events <- e
			}
		}
	}()
}

// logDrops reports packets that did not fit into the socket's buffer. They explain a missing flow.
func logDrops(descriptor int) {
	for range time.Tick(time.Second) {
		if count := must(unix.GetsockoptTpacketStats(descriptor, unix.SOL_PACKET, unix.PACKET_STATISTICS)).Drops; count > 0 {
			log.Printf("the capture dropped %d packets", count)
		}
	}
}

// parse reads the headers of a UDP packet, or of a TCP packet with SYN, FIN or RST.
func parse(data []byte) (event, bool) {
	packet := gopacket.NewPacket(data, layers.LinkTypeRaw, gopacket.Lazy)
	e := event{Kind: "trace"}
	switch header := packet.TransportLayer().(type) {
	case *layers.UDP:
		e.Proto, e.Sport, e.Dport = "udp", uint16(header.SrcPort), uint16(header.DstPort)
	case *layers.TCP:
		if !header.SYN && !header.FIN && !header.RST {
			return e, false
		}
		e.Proto, e.Sport, e.Dport = "tcp", uint16(header.SrcPort), uint16(header.DstPort)
		for flag, set := range map[string]bool{"SYN": header.SYN, "ACK": header.ACK, "FIN": header.FIN, "RST": header.RST} {
			if set {
				e.Flags += flag
			}
		}
	default:
		return e, false
	}
	source, destination := packet.NetworkLayer().NetworkFlow().Endpoints()
	e.Src, e.Dst = source.String(), destination.String()
	ip := netip.MustParseAddr(e.Dst)
	return e, ip.IsGlobalUnicast() && !services4.Contains(ip) && !services6.Contains(ip)
}

// locate sets the observation point. It reports false unless the packet enters a pod or leaves the pods' bridge.
func (e *event) locate(descriptor int, link *syscall.SockaddrLinklayer) bool {
	// net.InterfaceByIndex lists all devices, which is too slow for each packet.
	device := must(unix.NewIfreq(""))
	device.SetUint32(uint32(link.Ifindex))
	err := unix.IoctlIfreq(descriptor, unix.SIOCGIFNAME, device)
	switch {
	case err != nil:
		return false
	case strings.HasPrefix(device.Name(), "veth") && link.Pkttype == syscall.PACKET_OUTGOING:
		e.Point = monitorAPI.TraceToLxc
	case device.Name() == "cni0" && link.Pkttype == syscall.PACKET_HOST:
		e.Point = monitorAPI.TraceToStack
	default:
		return false
	}
	return true
}

// track sets the state of the connection; servers holds the server of each client. It reports false for a connection
// whose start was not seen.
func (e *event) track(servers *lru.Cache) bool {
	source, destination := socket{e.Proto, e.Src, e.Sport}, socket{e.Proto, e.Dst, e.Dport}
	if e.Flags == "SYN" || e.Proto == "udp" && e.Sport >= firstClientPort {
		servers.Add(source, destination)
		e.Reason = monitor.TraceReasonPolicy
		return true
	}
	if server, ok := servers.Get(destination); ok {
		// The client gets replies from the Service's address.
		e.Reason, e.Src, e.Sport = monitor.TraceReasonCtReply, server.(socket).ip, server.(socket).port
		return true
	}
	e.Reason = monitor.TraceReasonCtEstablished
	_, ok := servers.Get(source)
	return ok
}
