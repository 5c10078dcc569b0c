package main

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/cilium/cilium/pkg/crypto/certificatemanager"
	envoypolicy "github.com/cilium/cilium/pkg/envoy/policy"
	"github.com/cilium/cilium/pkg/identity"
	"github.com/cilium/cilium/pkg/identity/identitymanager"
	ciliumv2 "github.com/cilium/cilium/pkg/k8s/apis/cilium.io/v2"
	corev1 "github.com/cilium/cilium/pkg/k8s/slim/k8s/api/core/v1"
	k8sutils "github.com/cilium/cilium/pkg/k8s/utils"
	"github.com/cilium/cilium/pkg/labels"
	"github.com/cilium/cilium/pkg/labelsfilter"
	"github.com/cilium/cilium/pkg/policy"
	"github.com/cilium/cilium/pkg/policy/api"
	"github.com/cilium/cilium/pkg/policy/types"
	testidentity "github.com/cilium/cilium/pkg/testutils/identity"
	testpolicy "github.com/cilium/cilium/pkg/testutils/policy"
	porttypes "github.com/cilium/cilium/pkg/types"
	"github.com/cilium/cilium/pkg/u8proto"
)

// evaluator is a policy repository with the identities of the ends of some flows.
type evaluator struct {
	cluster    *cluster
	identities map[string]*identity.Identity
	manager    identitymanager.IDManager
	repository *policy.Repository
	ports      porttypes.NamedPortMultiMap
}

func newEvaluator(cluster *cluster, flows []flow) (*evaluator, error) {
	ports := porttypes.NewNamedPortMultiMap()
	e := &evaluator{cluster: cluster, identities: map[string]*identity.Identity{}, ports: ports}
	known := identity.IdentityMap{}
	for _, flow := range flows {
		for _, end := range []string{flow.Source, flow.Destination} {
			if e.identities[end] != nil {
				continue
			}
			id, err := cluster.identity(end, identity.NumericIdentity(1000+len(known)))
			if err != nil {
				return nil, err
			}
			e.identities[end], known[id.ID] = id, id.LabelArray
			ports.Update(id.ID, nil, namedPorts(cluster.pods[end]))
		}
	}
	e.manager = identitymanager.NewIDManager(logger)
	// HTTP rules are prepared for a proxy, and generated ones refer to no secrets.
	translator := envoypolicy.NewEnvoyL7RulesTranslator(logger, certificatemanager.NewMockSecretManagerInline())
	e.repository = policy.NewPolicyRepository(logger, known, nil, translator, e.manager, testpolicy.NewPolicyMetricsNoop())
	e.repository.GetSelectorCache().SetLocalIdentityNotifier(testidentity.NewDummyIdentityNotifier())
	e.repository.SetNamedPortsGetter(e)
	e.manager.Subscribe(testpolicy.SelectorCacheObserver{Cache: e.repository.GetSubjectSelectorCache()})
	e.repository.MustAddPolicyEntries(cluster.entries)
	return e, nil
}

// GetNamedPorts returns the named ports of all pods, which egress rules refer to.
func (e *evaluator) GetNamedPorts() porttypes.NamedPortMultiMap {
	return e.ports
}

func (e *evaluator) lookUp(f flow) (verdict, error) {
	protocol, err := u8proto.ParseProtocol(f.Protocol)
	if err != nil {
		return verdict{}, err
	}
	destination := e.cluster.pods[f.Destination]
	numbers := map[u8proto.U8proto]map[string]uint16{u8proto.TCP: {}, u8proto.UDP: {}, u8proto.SCTP: {}}
	for name, port := range namedPorts(destination) {
		numbers[port.Proto][name] = port.Port
	}
	result, _, _, err := policy.LookupFlow(logger, e.repository, e.manager, types.Flow{
		From: e.identities[f.Source], To: e.identities[f.Destination], Proto: protocol, Dport: f.Port,
		NamedPortsTCP: numbers[u8proto.TCP], NamedPortsUDP: numbers[u8proto.UDP],
	})
	return verdict{
		Egress:  !e.cluster.isSubject(f.Source) || result.Egress == types.DecisionAllowed,
		Ingress: !e.cluster.isSubject(f.Destination) || result.Ingress == types.DecisionAllowed,
	}, err
}

// isSubject reports whether policies can apply to an end of a flow.
func (c *cluster) isSubject(end string) bool {
	return c.pods[end] != nil || end == "host"
}

func namedPorts(pod *corev1.Pod) porttypes.NamedPortMap {
	ports := porttypes.NamedPortMap{}
	if pod == nil {
		return ports
	}
	for _, container := range pod.Spec.Containers {
		for _, port := range container.Ports {
			// A port without a name is refused, and no rule can name it.
			_ = ports.AddPort(port.Name, int(port.ContainerPort), cmp.Or(string(port.Protocol), "TCP"))
		}
	}
	return ports
}

// identity returns the identity that an agent gives to one end of a flow.
func (c *cluster) identity(end string, number identity.NumericIdentity) (*identity.Identity, error) {
	switch end {
	case "host":
		all := maps.Clone(labels.LabelHost)
		maps.Copy(all, labels.Map2Labels(c.hostLabels, labels.LabelSourceK8s))
		return identity.NewIdentity(identity.ReservedIdentityHost, all), nil
	case "ingress":
		return identity.NewIdentity(identity.ReservedIdentityIngress, labels.LabelIngress), nil
	case "remote-node":
		return identity.NewIdentity(identity.ReservedIdentityRemoteNode, labels.LabelRemoteNode), nil
	case "kube-apiserver":
		both := maps.Clone(labels.LabelRemoteNode)
		maps.Copy(both, labels.LabelKubeAPIServer)
		return identity.NewIdentity(identity.ReservedIdentityKubeAPIServer, both), nil
	}
	if pod := c.pods[end]; pod != nil {
		namespace := c.namespaces[pod.Namespace]
		if namespace == nil {
			return nil, fmt.Errorf("the namespace of %s is missing", end)
		}
		account := cmp.Or(pod.Spec.ServiceAccountName, "default")
		all := k8sutils.SanitizePodLabels(pod.Labels, namespace, account, clusterName)
		kept, _ := labelsfilter.Filter(labels.Map2Labels(all, labels.LabelSourceK8s))
		return identity.NewIdentity(number, kept), nil
	}
	name, text, hasName := strings.Cut(end, "=")
	if !hasName {
		name, text = "", end
	}
	address, err := netip.ParseAddr(text)
	if err != nil {
		return nil, fmt.Errorf("%s is neither a pod nor an address", end)
	}
	return identity.NewIdentity(identity.IdentityScopeLocal|number, c.worldLabels(name, address)), nil
}

// worldLabels returns the labels of an address outside the cluster, which may have a name.
func (c *cluster) worldLabels(name string, address netip.Addr) labels.Labels {
	result := labels.GetCIDRLabels(netip.PrefixFrom(address, address.BitLen()))
	add := func(label labels.Label) { result[label.Key] = label }
	for _, group := range c.groups {
		if contains(group, address) {
			add(api.LabelForCIDRGroupRef(group.Name))
			for key, value := range group.Labels {
				add(labels.NewLabel(key, value, labels.LabelSourceCIDRGroup))
				add(labels.EncodedCIDRGroupLabel(key, value, labels.LabelSourceCIDRGroup))
			}
		}
	}
	for _, entry := range c.entries {
		for _, peer := range entry.L3 {
			if selector, isName := peer.GetFQDNSelector(); isName && name != "" {
				if pattern, err := selector.ToRegex(); err == nil && pattern.MatchString(name+".") {
					add(selector.IdentityLabel())
				}
			}
		}
	}
	return result
}

func contains(group *ciliumv2.CiliumCIDRGroup, address netip.Addr) bool {
	return slices.ContainsFunc(group.Spec.ExternalCIDRs, func(cidr api.CIDR) bool {
		prefix, err := netip.ParsePrefix(string(cidr))
		return err == nil && prefix.Contains(address)
	})
}
