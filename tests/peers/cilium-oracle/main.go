// Command cilium-oracle prints the verdicts of Cilium's policy evaluator on connections.
//
// Parsing, validation, the filter of identity labels and the evaluation are those of github.com/cilium/cilium.
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"
)

const usage = `usage: cilium-oracle judge

It reads a document a line from standard input,
  {"objects": [...], "flows": [{"source": END, "destination": END, "protocol": "TCP", "port": 80}]}
END is NAMESPACE/POD, host (with the labels of the Node of that name), remote-node, kube-apiserver (a
remote node with the API server), ingress (Cilium's own proxy), an address outside the cluster, or
NAME=ADDRESS for an address that the DNS proxy saw in an answer for the name.
It answers each at once with a line,
  {"verdicts": [{"egress": true, "ingress": false}], "rejected": {"NAME": "WHY"}, "seconds": 0.1}
or with {"error": "..."}. The seconds are those of the verdicts alone.

Exit code: 0 done, 2 usage or an input that cannot be read.
`

type document struct {
	Objects []json.RawMessage `json:"objects"`
	Flows   []flow            `json:"flows"`
}

type flow struct {
	Source      string `json:"source"`
	Destination string `json:"destination"`
	Protocol    string `json:"protocol"`
	Port        uint16 `json:"port"`
}

// verdict says whether each direction allows a flow. A direction whose subject is neither a pod nor the host does.
type verdict struct {
	Egress  bool `json:"egress"`
	Ingress bool `json:"ingress"`
}

type answer struct {
	Verdicts []verdict         `json:"verdicts"`
	Rejected map[string]string `json:"rejected"`
	Seconds  float64           `json:"seconds"`
}

func main() {
	if len(os.Args) != 2 || os.Args[1] != "judge" {
		fmt.Fprint(os.Stderr, usage)
		os.Exit(2)
	}
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(2)
	}
}

func run() error {
	input, output := json.NewDecoder(bufio.NewReader(os.Stdin)), json.NewEncoder(os.Stdout)
	for {
		var next document
		if err := input.Decode(&next); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("cannot read standard input: %w", err)
		}
		var line any
		line, err := judge(next)
		if err != nil {
			line = map[string]string{"error": err.Error()}
		}
		if err := output.Encode(line); err != nil {
			return err
		}
	}
}

func judge(input document) (answer, error) {
	cluster, err := newCluster(input.Objects)
	if err != nil {
		return answer{}, err
	}
	evaluator, err := newEvaluator(cluster, input.Flows)
	if err != nil {
		return answer{}, err
	}
	result := answer{Verdicts: []verdict{}, Rejected: cluster.rejected}
	start := time.Now()
	for _, flow := range input.Flows {
		verdict, err := evaluator.lookUp(flow)
		if err != nil {
			return answer{}, err
		}
		result.Verdicts = append(result.Verdicts, verdict)
	}
	result.Seconds = time.Since(start).Seconds()
	return result, nil
}
