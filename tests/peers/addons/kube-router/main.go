// Command kube-router runs the NetworkPolicy controller of kube-router, without its router and service proxy. It takes
// kube-router's flags.
package main

import (
	"log"
	"sync"

	"github.com/cloudnativelabs/kube-router/v2/pkg/controllers/netpol"
	"github.com/cloudnativelabs/kube-router/v2/pkg/healthcheck"
	"github.com/cloudnativelabs/kube-router/v2/pkg/options"
	"github.com/cloudnativelabs/kube-router/v2/pkg/svcip"
	"github.com/spf13/pflag"
	core "k8s.io/client-go/informers/core/v1"
	networking "k8s.io/client-go/informers/networking/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"
)

type informers struct{ pods, namespaces, policies cache.SharedIndexInformer }

func (i informers) Pods() cache.SharedIndexInformer            { return i.pods }
func (i informers) Namespaces() cache.SharedIndexInformer      { return i.namespaces }
func (i informers) NetworkPolicies() cache.SharedIndexInformer { return i.policies }

func main() {
	config := options.NewKubeRouterConfig()
	config.AddFlags(pflag.CommandLine)
	pflag.Parse()

	connection, err := clientcmd.BuildConfigFromFlags("", config.Kubeconfig)
	check(err)
	client := kubernetes.NewForConfigOrDie(connection)
	validator, err := svcip.NewValidator(svcip.Config{
		ClusterIPCIDRs: config.ClusterIPCIDRs, EnableIPv4: config.EnableIPv4, EnableIPv6: config.EnableIPv6,
	})
	check(err)
	iptables, ipsets, err := netpol.NewIPTablesHandlers(config)
	check(err)
	controller, err := netpol.NewNetworkPolicyController(
		client, config, watch(client), &sync.Mutex{}, nil, iptables, ipsets, validator, nil)
	check(err)

	heartbeats := make(chan *healthcheck.ControllerHeartbeat)
	go controller.Run(heartbeats, nil, &sync.WaitGroup{})
	for range heartbeats {
	}
}

// watch returns informers that have read the cluster.
func watch(client kubernetes.Interface) informers {
	index := cache.Indexers{cache.NamespaceIndex: cache.MetaNamespaceIndexFunc}
	all := informers{
		pods:       core.NewPodInformer(client, "", 0, index),
		namespaces: core.NewNamespaceInformer(client, 0, index),
		policies:   networking.NewNetworkPolicyInformer(client, "", 0, index),
	}
	for _, informer := range []cache.SharedIndexInformer{all.pods, all.namespaces, all.policies} {
		go informer.Run(nil)
		cache.WaitForCacheSync(nil, informer.HasSynced)
	}
	return all
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
