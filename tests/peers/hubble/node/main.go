// Command node runs Cilium's Hubble server for one simulated node: the ring buffer, the filters, the packet parser, and
// the observer and peer services. Tests write events to it over HTTP; see ../README.md.
package main

import (
	"flag"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/cilium/cilium/pkg/hubble/container"
	"github.com/cilium/cilium/pkg/hubble/observer"
	"github.com/cilium/cilium/pkg/hubble/observer/namespace"
	"github.com/cilium/cilium/pkg/hubble/observer/observeroption"
	"github.com/cilium/cilium/pkg/hubble/parser"
	"github.com/cilium/cilium/pkg/hubble/peer"
	"github.com/cilium/cilium/pkg/hubble/peer/serviceoption"
	"github.com/cilium/cilium/pkg/hubble/server"
	"github.com/cilium/cilium/pkg/hubble/server/serveroption"
	"github.com/cilium/cilium/pkg/node"
	"github.com/cilium/cilium/pkg/node/addressing"
	ntypes "github.com/cilium/cilium/pkg/node/types"
)

var (
	listen       = flag.String("listen", "127.0.0.1:0", "address of the Hubble server")
	controlPath  = flag.String("control", "control.sock", "Unix socket of the control endpoint")
	name         = flag.String("node", "node-0", "name of the node")
	peerList     = flag.String("peers", "", "NAME=IP,... of all nodes; they use the same port")
	ring         = flag.Int("ring", 4095, "capacity of the ring buffer: a power of two minus one, at most 65535")
	topologyPath = flag.String("topology", "", "JSON file with the endpoints for /packets")
	empty        = flag.Bool("empty", false, "start without the events that a Cilium agent writes at its start")
	inCluster    = flag.Bool("in-cluster", false, "report the packets of this node's pods, and read -peers from the API server")
)

func main() {
	flag.Parse()
	log := slog.Default()
	ntypes.SetName(*name)

	t := must(loadTopology(*topologyPath))
	calls := &callLog{}
	local := must(observer.NewLocalServer(
		decoder{must(parser.New(log, t, t, t, t, t, t, t))}, namespace.NewManager(), log,
		observeroption.WithMaxFlows(must(container.NewCapacity(*ring))),
		observeroption.WithMonitorBuffer(4096),
		observeroption.WithLostEventSendInterval(time.Second),
		observeroption.WithOnGetFlowsFunc(calls.record),
	))
	go local.Start()
	events := &control{events: local.GetEventsChannel(), topology: t, calls: calls}
	if !*empty {
		events.tick()
		events.tick()
		events.await()
	}
	if *inCluster {
		*peerList = observeCluster(events)
	}

	listener := must(net.Listen("tcp", *listen))
	port := serviceoption.WithHubblePort(listener.Addr().(*net.TCPAddr).Port)
	hubble := must(server.NewServer(log,
		func(options *serveroption.Options) error { options.Listener = listener; return nil },
		serveroption.WithInsecure(),
		serveroption.WithHealthService(),
		serveroption.WithObserverService(local),
		serveroption.WithPeerService(peer.NewService(parsePeers(*peerList), port, serviceoption.WithoutTLSInfo())),
		serveroption.WithGRPCStreamInterceptor(addVersion),
	))
	go func() { check(hubble.Serve()) }()

	_ = os.Remove(*controlPath) // A killed node leaves its socket behind.
	log.Info("serving", "address", listener.Addr())
	check(http.Serve(must(net.Listen("unix", *controlPath)), events.routes()))
}

// peers is a fixed list of nodes, in place of Cilium's node manager.
type peers []ntypes.Node

func (p peers) Subscribe(handler node.Handler) {
	for _, one := range p {
		check(handler.NodeAdd(one))
	}
}

func (p peers) Unsubscribe(node.Handler) {}

func parsePeers(list string) (all peers) {
	for pair := range strings.SplitSeq(list, ",") {
		if name, ip, ok := strings.Cut(pair, "="); ok {
			address := ntypes.Address{Type: addressing.NodeInternalIP, IP: net.ParseIP(ip)}
			all = append(all, ntypes.Node{Name: name, Cluster: "default", IPAddresses: []ntypes.Address{address}})
		}
	}
	return all
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		slog.Error("the node ends", "error", err)
		os.Exit(1)
	}
}
