package main

import (
	"context"
	"hash/crc32"
	"log"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/cilium/cilium/pkg/identity"
	monitorAPI "github.com/cilium/cilium/pkg/monitor/api"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	clientv1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
)

// addressDelay limits how long a packet waits for the status of its pod. Cilium does not wait: it assigns the address.
const addressDelay = 3 * time.Minute

// deletionDelay is how long an address still belongs to its deleted pod.
const deletionDelay = 30 * time.Second

// cluster keeps the topology up to date, and writes captured packets to the Hubble server.
type cluster struct {
	*control
	podRanges []netip.Prefix
	deletedAt map[netip.Addr]time.Time
	waiting   []captured
}

type captured struct {
	event
	at time.Time
}

type podChange struct {
	*corev1.Pod
	deleted bool
}

// observeCluster starts to report the traffic of this node's pods, and returns all nodes in the format of -peers.
func observeCluster(events *control) string {
	client := clientv1.NewForConfigOrDie(must(rest.InClusterConfig()))
	c := &cluster{control: events, deletedAt: map[netip.Addr]time.Time{}}
	var nodes []string
	for _, node := range must(client.Nodes().List(context.Background(), metav1.ListOptions{})).Items {
		c.addNode(&node)
		nodes = append(nodes, node.Name+"="+node.Status.Addresses[0].Address)
	}
	packets := make(chan event, 4096)
	capture(packets)
	go c.run(watchPods(client), packets)
	return strings.Join(nodes, ",")
}

func watchPods(client *clientv1.CoreV1Client) <-chan podChange {
	changes := make(chan podChange)
	send := func(object any, deleted bool) {
		if last, ok := object.(cache.DeletedFinalStateUnknown); ok {
			object = last.Obj
		}
		changes <- podChange{object.(*corev1.Pod), deleted}
	}
	_, informer := cache.NewInformerWithOptions(cache.InformerOptions{
		ListerWatcher: cache.NewListWatchFromClient(client.RESTClient(), "pods", "", fields.Everything()),
		ObjectType:    &corev1.Pod{},
		Handler: cache.ResourceEventHandlerFuncs{
			AddFunc:    func(pod any) { send(pod, false) },
			UpdateFunc: func(_, pod any) { send(pod, false) },
			DeleteFunc: func(pod any) { send(pod, true) },
		},
	})
	go informer.Run(nil)
	return changes
}

// run needs no lock for the topology: Hubble's parser reads it only during flush.
func (c *cluster) run(pods <-chan podChange, packets <-chan event) {
	for ticks := time.Tick(100 * time.Millisecond); ; {
		select {
		case change := <-pods:
			c.updatePod(change)
		case packet := <-packets:
			c.waiting = append(c.waiting, captured{packet, time.Now()})
		case <-ticks:
			c.flush()
		}
	}
}

func (c *cluster) addNode(node *corev1.Node) {
	host := &endpoint{Identity: identity.ReservedIdentityRemoteNode.Uint32()}
	if node.Name == *name {
		host.Identity = identity.ReservedIdentityHost.Uint32()
	}
	for _, address := range node.Status.Addresses {
		if ip, err := netip.ParseAddr(address.Address); err == nil {
			c.topology.byIP[ip] = host
		}
	}
	for _, text := range node.Spec.PodCIDRs {
		podRange := netip.MustParsePrefix(text)
		c.podRanges = append(c.podRanges, podRange)
		c.topology.byIP[podRange.Addr().Next()] = host
	}
}

func (c *cluster) updatePod(pod podChange) {
	if pod.Spec.HostNetwork || pod.Status.PodIP == "" {
		return
	}
	e := podEndpoint(pod.Pod)
	c.topology.byIdent[e.Identity] = e
	for _, address := range pod.Status.PodIPs {
		ip := netip.MustParseAddr(address.IP)
		c.topology.byIP[ip] = e
		delete(c.deletedAt, ip)
		if pod.deleted {
			c.deletedAt[ip] = time.Now()
		}
	}
}

func podEndpoint(pod *corev1.Pod) *endpoint {
	e := &endpoint{Namespace: pod.Namespace, Pod: pod.Name, Labels: []string{
		"k8s:io.kubernetes.pod.namespace=" + pod.Namespace,
		"k8s:io.cilium.k8s.policy.serviceaccount=" + pod.Spec.ServiceAccountName,
	}}
	for key, value := range pod.Labels {
		// Cilium's default filter leaves these out of identities.
		ignored := strings.HasSuffix(key, "-hash") || strings.HasSuffix(key, "controller-uid") ||
			strings.Contains(key, ".kubernetes.io/pod-") || key == "pod-template-generation"
		if !ignored {
			e.Labels = append(e.Labels, "k8s:"+key+"="+value)
		}
	}
	slices.Sort(e.Labels)
	// A hash gives the same identity on all nodes.
	e.Identity = 256 + crc32.ChecksumIEEE([]byte(strings.Join(e.Labels, ",")))>>9
	if pod.Spec.NodeName == *name {
		e.ID = uint64(netip.MustParseAddr(pod.Status.PodIP).As16()[15])
	}
	if owner := metav1.GetControllerOf(pod); owner != nil {
		e.OwnerKind, e.OwnerName = owner.Kind, owner.Name
	}
	return e
}

// flush writes the packets whose pods are known.
func (c *cluster) flush() {
	for ip, at := range c.deletedAt {
		if time.Since(at) > deletionDelay {
			delete(c.deletedAt, ip)
			delete(c.topology.byIP, ip)
		}
	}
	before := len(c.waiting)
	c.waiting = slices.DeleteFunc(c.waiting, func(packet captured) bool {
		if c.isUnknownPod(packet.Src) || c.isUnknownPod(packet.Dst) {
			expired := time.Since(packet.at) > addressDelay
			if expired {
				log.Printf("dropped a packet from %s to %s: no pod has the address", packet.Src, packet.Dst)
			}
			return expired
		}
		c.write(packet.event)
		return true
	})
	if len(c.waiting) < before {
		c.tick()
		c.await()
	}
}

func (c *cluster) isUnknownPod(address string) bool {
	ip := netip.MustParseAddr(address)
	return c.topology.byIP[ip] == nil && slices.ContainsFunc(c.podRanges, func(r netip.Prefix) bool { return r.Contains(ip) })
}

func (c *cluster) write(e event) {
	local := e.Src
	if e.Point == monitorAPI.TraceToLxc {
		local = e.Dst
	}
	if pod := c.topology.byIP[netip.MustParseAddr(local)]; pod != nil && pod.ID != 0 {
		e.Local = uint16(pod.ID)
		c.send(must(c.topology.build(e)))
	}
}
