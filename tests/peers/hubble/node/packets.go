package main

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strings"
	"time"

	otypes "github.com/cilium/cilium/pkg/hubble/observer/types"
	"github.com/cilium/cilium/pkg/hubble/testutils"
	"github.com/cilium/cilium/pkg/identity"
	"github.com/cilium/cilium/pkg/labels"
	"github.com/cilium/cilium/pkg/monitor"
	monitorAPI "github.com/cilium/cilium/pkg/monitor/api"
	"github.com/cilium/cilium/pkg/proxy/accesslog"
	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
)

// event describes what the datapath or a proxy reports about one packet.
type event struct {
	Kind     string   `json:"kind"`  // trace | drop | verdict | l7 | sock
	Point    uint8    `json:"point"` // trace observation point: monitorAPI.Trace*
	Reason   uint8    `json:"reason"`
	Src      string   `json:"src"`
	Dst      string   `json:"dst"`
	Sport    uint16   `json:"sport"`
	Dport    uint16   `json:"dport"`
	Proto    string   `json:"proto"` // tcp udp sctp icmp icmp6
	Flags    string   `json:"flags"` // TCP: SYN,ACK,...
	ICMPType uint8    `json:"icmpType"`
	Egress   bool     `json:"egress"`
	Verdict  int32    `json:"verdict"` // verdict: 0 allow, -133 policy denied; drop: sub type
	Match    uint8    `json:"match"`
	Audited  bool     `json:"audited"`
	Local    uint16   `json:"local"` // endpoint id at which the event was seen
	SrcIdent uint32   `json:"srcIdent"`
	DstIdent uint32   `json:"dstIdent"`
	DNS      string   `json:"dns"`
	IPs      []string `json:"ips"`
	Method   string   `json:"method"`
	URL      string   `json:"url"`
	Code     int      `json:"code"`
	Response bool     `json:"response"`
	RCode    int      `json:"rcode"`
}

func (t *topology) build(e event) (any, error) {
	src, err := netip.ParseAddr(e.Src)
	if err != nil {
		return nil, err
	}
	dst, err := netip.ParseAddr(e.Dst)
	if err != nil {
		return nil, err
	}
	ident := func(a netip.Addr, given uint32) identity.NumericIdentity {
		if given != 0 {
			return identity.NumericIdentity(given)
		}
		if id, ok := t.LookupSecIDByIP(a); ok {
			return id.ID
		}
		return identity.ReservedIdentityWorld
	}
	si, di := ident(src, e.SrcIdent), ident(dst, e.DstIdent)
	if e.Kind == "sock" { // src is the pod of the cgroup "local"
		n := monitor.TraceSockNotify{Type: monitorAPI.MessageTypeTraceSock, XlatePoint: e.Point, L4Proto: monitor.L4ProtocolTCP,
			DstPort: e.Dport, SockCookie: uint64(e.Sport), CgroupId: uint64(e.Local)}
		if e.Proto == "udp" {
			n.L4Proto = monitor.L4ProtocolUDP
		}
		if dst.Is6() {
			n.Flags |= monitor.TraceSockNotifyFlagIPv6
			n.DstIP = dst.As16()
		} else {
			a := dst.As4()
			copy(n.DstIP[:], a[:])
		}
		buf := &bytes.Buffer{}
		if err := binary.Write(buf, binary.NativeEndian, n); err != nil {
			return nil, err
		}
		return &otypes.PerfEvent{Data: buf.Bytes()}, nil
	}
	if e.Kind == "l7" {
		return t.l7(e, src, dst, si, di)
	}
	stack, err := packet(e, src, dst)
	if err != nil {
		return nil, err
	}
	var hdr any
	switch e.Kind {
	case "trace":
		hdr = monitor.TraceNotify{Type: monitorAPI.MessageTypeTrace, ObsPoint: e.Point, Reason: e.Reason, Source: e.Local,
			SrcLabel: si, DstLabel: di, Version: monitor.TraceNotifyVersion1}
	case "drop":
		hdr = monitor.DropNotify{Type: monitorAPI.MessageTypeDrop, SubType: uint8(-e.Verdict), Source: e.Local,
			SrcLabel: si, DstLabel: di, Version: monitor.DropNotifyVersion2, File: 2, Line: 1234}
	case "verdict":
		fl, remote := uint8(monitorAPI.PolicyIngress), si
		if e.Egress {
			fl, remote = monitorAPI.PolicyEgress, di
		}
		fl |= e.Match << monitor.PolicyVerdictNotifyFlagMatchTypeBitOffset
		if e.Audited {
			fl |= monitor.PolicyVerdictNotifyFlagIsAudited
		}
		if src.Is6() {
			fl |= monitor.PolicyVerdictNotifyFlagIsIPv6
		}
		hdr = monitor.PolicyVerdictNotify{Type: monitorAPI.MessageTypePolicyVerdict, Source: e.Local, Flags: fl,
			RemoteLabel: remote, Verdict: e.Verdict, DstPort: e.Dport}
	default:
		return nil, fmt.Errorf("kind %q", e.Kind)
	}
	data, err := testutils.CreateL3L4Payload(hdr, stack...)
	if err != nil {
		return nil, err
	}
	return &otypes.PerfEvent{Data: data}, nil
}

func packet(e event, src, dst netip.Addr) ([]gopacket.SerializableLayer, error) {
	protos := map[string]layers.IPProtocol{"tcp": layers.IPProtocolTCP, "udp": layers.IPProtocolUDP,
		"sctp": layers.IPProtocolSCTP, "icmp": layers.IPProtocolICMPv4, "icmp6": layers.IPProtocolICMPv6}
	pr, ok := protos[e.Proto]
	if !ok {
		return nil, fmt.Errorf("proto %q", e.Proto)
	}
	mac := net.HardwareAddr{2, 0, 0, 0, 0, 1}
	var out []gopacket.SerializableLayer
	if src.Is4() {
		out = append(out, &layers.Ethernet{SrcMAC: mac, DstMAC: mac, EthernetType: layers.EthernetTypeIPv4},
			&layers.IPv4{Version: 4, IHL: 5, TTL: 64, Protocol: pr, SrcIP: src.AsSlice(), DstIP: dst.AsSlice()})
	} else {
		out = append(out, &layers.Ethernet{SrcMAC: mac, DstMAC: mac, EthernetType: layers.EthernetTypeIPv6},
			&layers.IPv6{Version: 6, HopLimit: 64, NextHeader: pr, SrcIP: src.AsSlice(), DstIP: dst.AsSlice()})
	}
	switch e.Proto {
	case "tcp":
		has := func(f string) bool { return strings.Contains(e.Flags, f) }
		out = append(out, &layers.TCP{SrcPort: layers.TCPPort(e.Sport), DstPort: layers.TCPPort(e.Dport), DataOffset: 5,
			SYN: has("SYN"), ACK: has("ACK"), FIN: has("FIN"), RST: has("RST"), PSH: has("PSH")})
	case "udp":
		out = append(out, &layers.UDP{SrcPort: layers.UDPPort(e.Sport), DstPort: layers.UDPPort(e.Dport)})
	case "sctp":
		out = append(out, &layers.SCTP{SrcPort: layers.SCTPPort(e.Sport), DstPort: layers.SCTPPort(e.Dport)})
	case "icmp":
		out = append(out, &layers.ICMPv4{TypeCode: layers.CreateICMPv4TypeCode(e.ICMPType, 0)})
	case "icmp6":
		out = append(out, &layers.ICMPv6{TypeCode: layers.CreateICMPv6TypeCode(e.ICMPType, 0)})
	}
	return out, nil
}

func (t *topology) l7(e event, src, dst netip.Addr, si, di identity.NumericIdentity) (any, error) {
	ep := func(a netip.Addr, port uint16, id identity.NumericIdentity) accesslog.EndpointInfo {
		out := accesslog.EndpointInfo{Port: port, Identity: uint64(id)}
		if a.Is4() {
			out.IPv4 = a.String()
		} else {
			out.IPv6 = a.String()
		}
		if x := t.byIP[a]; x != nil {
			out.ID = x.ID
			out.Labels = labels.NewLabelsFromModel(x.Labels).LabelArray()
		}
		return out
	}
	r := accesslog.LogRecord{Type: accesslog.TypeRequest, Timestamp: time.Now().UTC().Format(time.RFC3339Nano),
		ObservationPoint: accesslog.Ingress, IPVersion: accesslog.VersionIPv4, Verdict: accesslog.VerdictForwarded,
		TransportProtocol: 6, SourceEndpoint: ep(src, e.Sport, si), DestinationEndpoint: ep(dst, e.Dport, di)}
	if src.Is6() {
		r.IPVersion = accesslog.VersionIPV6
	}
	if e.Egress {
		r.ObservationPoint = accesslog.Egress
	}
	if e.Response {
		r.Type = accesslog.TypeResponse
	}
	if e.Verdict != 0 {
		r.Verdict = accesslog.VerdictDenied
	}
	if e.DNS != "" {
		r.TransportProtocol = 17
		r.DNS = &accesslog.LogRecordDNS{Query: e.DNS, QTypes: []uint16{1}, RCode: e.RCode,
			ObservationSource: accesslog.DNSSourceProxy}
		for _, s := range e.IPs {
			a, err := netip.ParseAddr(s)
			if err != nil {
				return nil, err
			}
			r.DNS.IPs = append(r.DNS.IPs, a)
		}
	} else {
		u, err := url.Parse(e.URL)
		if err != nil {
			return nil, err
		}
		r.HTTP = &accesslog.LogRecordHTTP{Code: e.Code, Method: e.Method, URL: u, Protocol: "HTTP/1.1"}
	}
	return &otypes.AgentEvent{Type: monitorAPI.MessageTypeAccessLog, Message: r}, nil
}
