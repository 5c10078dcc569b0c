// Runs the conformance suite of network-policy-api with all features, and with the flags of a Go test.
package main

import (
	"flag"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	api "sigs.k8s.io/network-policy-api/apis/v1beta1"
	"sigs.k8s.io/network-policy-api/conformance/tests"
	settings "sigs.k8s.io/network-policy-api/conformance/utils/config"
	"sigs.k8s.io/network-policy-api/conformance/utils/suite"
)

var patient = flag.Bool("patient", false, "wait longer for each connection, on a busy machine")

var skipSCTP = flag.String("skip-sctp", "", "skip the SCTP tests, with this `reason`")

func main() {
	testing.Main(regexp.MatchString, []testing.InternalTest{{Name: "TestConformance", F: run}}, nil, nil)
}

func run(t *testing.T) {
	conformance := newSuite(t)
	conformance.Setup(t)
	for _, test := range tests.ConformanceTests {
		t.Run(test.ShortName, func(t *testing.T) {
			if *skipSCTP != "" && strings.Contains(test.ShortName, "SCTP") {
				t.Skip(*skipSCTP)
			}
			test.Run(t, conformance)
		})
	}
}

func newSuite(t *testing.T) *suite.ConformanceTestSuite {
	config, err := clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG"))
	require.NoError(t, err)
	objects, err := client.New(config, client.Options{})
	require.NoError(t, err)
	require.NoError(t, api.Install(objects.Scheme()))
	var timeouts settings.TimeoutConfig
	if *patient {
		timeouts.RequestTimeout = 8 * time.Second
		timeouts.PokeTimeout = 2 * time.Minute
		timeouts.GetTimeout = 2 * time.Minute
	}
	return suite.New(suite.Options{
		TimeoutConfig:              timeouts,
		Client:                     objects,
		ClientSet:                  kubernetes.NewForConfigOrDie(config),
		KubeConfig:                 *config,
		EnableAllSupportedFeatures: true,
	})
}
