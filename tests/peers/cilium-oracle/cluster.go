package main

import (
	"cmp"
	"encoding/json"
	"log/slog"
	"strings"

	"github.com/cilium/cilium/pkg/fqdn/re"
	"github.com/cilium/cilium/pkg/k8s"
	ciliumv2 "github.com/cilium/cilium/pkg/k8s/apis/cilium.io/v2"
	corev1 "github.com/cilium/cilium/pkg/k8s/slim/k8s/api/core/v1"
	networkingv1 "github.com/cilium/cilium/pkg/k8s/slim/k8s/api/networking/v1"
	"github.com/cilium/cilium/pkg/labelsfilter"
	"github.com/cilium/cilium/pkg/option"
	"github.com/cilium/cilium/pkg/policy"
	"github.com/cilium/cilium/pkg/policy/api"
	"github.com/cilium/cilium/pkg/policy/types"
	"github.com/cilium/cilium/pkg/policy/utils"
	"sigs.k8s.io/network-policy-api/apis/v1alpha2"
)

const clusterName = "default"

var logger = slog.New(slog.DiscardHandler)

// cluster holds the objects that verdicts depend on. Pods are found by NAMESPACE/NAME.
type cluster struct {
	namespaces map[string]*corev1.Namespace
	pods       map[string]*corev1.Pod
	hostLabels map[string]string
	groups     []*ciliumv2.CiliumCIDRGroup
	entries    types.PolicyEntries
	rejected   map[string]string
}

type header struct {
	Kind     string `json:"kind"`
	Metadata struct {
		Name string `json:"name"`
	} `json:"metadata"`
	Data map[string]string `json:"data"`
}

func init() {
	re.Resize(logger, 1024)
	api.InitEntities(clusterName)
}

func newCluster(objects []json.RawMessage) (*cluster, error) {
	headers := make([]header, len(objects))
	var settings map[string]string
	for index, object := range objects {
		if err := json.Unmarshal(object, &headers[index]); err != nil {
			return nil, err
		}
		if headers[index].Kind == "ConfigMap" && headers[index].Metadata.Name == "cilium-config" {
			settings = headers[index].Data
		}
	}
	if err := configure(settings); err != nil {
		return nil, err
	}
	result := &cluster{
		namespaces: map[string]*corev1.Namespace{},
		pods:       map[string]*corev1.Pod{},
		rejected:   map[string]string{},
	}
	for index, object := range objects {
		if err := result.add(headers[index].Kind, object); err != nil {
			result.rejected[headers[index].Metadata.Name] = err.Error()
		}
	}
	return result, nil
}

// configure sets the global options of a dual-stack agent with these settings.
func configure(settings map[string]string) error {
	config := option.Config
	config.EnableIPv4, config.EnableIPv6, config.EnableL7Proxy = true, true, true
	config.EnableHostFirewall = settings["enable-host-firewall"] == "true"
	config.EnableNodeSelectorLabels = settings["enable-node-selector-labels"] == "true"
	config.EnableNonDefaultDenyPolicies = settings["enable-non-default-deny-policies"] != "false"
	config.UnsafeDaemonConfigOption.AllowLocalhost = cmp.Or(settings["allow-localhost"], option.AllowLocalhostAlways)
	policy.SetPolicyEnabled(cmp.Or(settings["enable-policy"], option.DefaultEnforcement))
	return labelsfilter.ParseLabelPrefixCfg(logger, strings.Fields(settings["labels"]), nil, "")
}

func (c *cluster) add(kind string, object json.RawMessage) error {
	var entries types.PolicyEntries
	var err error
	switch kind {
	case "Namespace":
		namespace := &corev1.Namespace{}
		err = json.Unmarshal(object, namespace)
		c.namespaces[namespace.Name] = namespace
	case "Pod":
		pod := &corev1.Pod{}
		err = json.Unmarshal(object, pod)
		c.pods[pod.Namespace+"/"+pod.Name] = pod
	case "Node":
		node := &corev1.Node{}
		if err = json.Unmarshal(object, node); node.Name == "host" {
			c.hostLabels = node.Labels
		}
	case "CiliumCIDRGroup":
		group := &ciliumv2.CiliumCIDRGroup{}
		err = json.Unmarshal(object, group)
		c.groups = append(c.groups, group)
	case "NetworkPolicy":
		entries, err = parse(object, func(policy *networkingv1.NetworkPolicy) (types.PolicyEntries, error) {
			return k8s.ParseNetworkPolicy(logger, clusterName, policy)
		})
	case "ClusterNetworkPolicy":
		entries, err = parse(object, func(policy *v1alpha2.ClusterNetworkPolicy) (types.PolicyEntries, error) {
			return k8s.ParseClusterNetworkPolicy(logger, clusterName, policy)
		})
	case "CiliumNetworkPolicy", "CiliumClusterwideNetworkPolicy":
		entries, err = parse(object, func(policy *ciliumv2.CiliumNetworkPolicy) (types.PolicyEntries, error) {
			// Cilium tells the two kinds apart by the namespace.
			policy.Namespace = cmp.Or(policy.Namespace, "default")
			if kind == "CiliumClusterwideNetworkPolicy" {
				policy.Namespace = ""
			}
			rules, err := policy.Parse(logger, clusterName)
			return utils.RulesToPolicyEntries(rules), err
		})
	}
	c.entries = append(c.entries, entries...)
	return err
}

func parse[T any](object json.RawMessage, convert func(*T) (types.PolicyEntries, error)) (types.PolicyEntries, error) {
	var typed T
	if err := json.Unmarshal(object, &typed); err != nil {
		return nil, err
	}
	return convert(&typed)
}
