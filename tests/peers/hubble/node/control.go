package main

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"time"

	flowpb "github.com/cilium/cilium/api/v1/flow"
	observerpb "github.com/cilium/cilium/api/v1/observer"
	v1 "github.com/cilium/cilium/pkg/hubble/api/v1"
	otypes "github.com/cilium/cilium/pkg/hubble/observer/types"
	"github.com/cilium/cilium/pkg/hubble/parser"
	parserErrors "github.com/cilium/cilium/pkg/hubble/parser/errors"
	monitorAPI "github.com/cilium/cilium/pkg/monitor/api"
	ntypes "github.com/cilium/cilium/pkg/node/types"
	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"
)

// control writes the events of tests to the Hubble server.
type control struct {
	events   chan *otypes.MonitorEvent
	topology *topology
	calls    *callLog
}

// barrier is closed when all earlier events are in the ring buffer.
type barrier chan struct{}

// decoder passes finished events through, and gives all others to Hubble's parser.
type decoder struct{ parser *parser.Parser }

func (d decoder) Decode(event *otypes.MonitorEvent) (*v1.Event, error) {
	switch payload := event.Payload.(type) {
	case *flowpb.Flow:
		return &v1.Event{Timestamp: payload.Time, Event: payload}, nil
	case *flowpb.LostEvent:
		return &v1.Event{Timestamp: timestamppb.Now(), Event: payload}, nil
	case barrier:
		close(payload)
		return nil, parserErrors.ErrEventSkipped
	}
	return d.parser.Decode(event)
}

func (c *control) routes() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("POST /events", c.eachLine(c.event))
	mux.Handle("POST /packets", c.eachLine(c.packet))
	mux.Handle("POST /flood", c.eachLine(c.flood))
	mux.HandleFunc("POST /tick", func(http.ResponseWriter, *http.Request) { c.tick(); c.await() })
	mux.Handle("GET /calls", c.calls)
	return mux
}

// eachLine handles each line of the body, and answers when the events are in the ring buffer.
func (c *control) eachLine(handle func([]byte) error) http.HandlerFunc {
	return func(w http.ResponseWriter, request *http.Request) {
		body, err := io.ReadAll(request.Body)
		for line := range bytes.Lines(body) {
			if err == nil {
				err = handle(line)
			}
		}
		c.await()
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		}
	}
}

func (c *control) event(line []byte) error {
	response := &observerpb.GetFlowsResponse{}
	_ = response.UnmarshalJSON(line) // If it is no response, it must be a flow.
	if lost := response.GetLostEvents(); lost != nil {
		c.send(lost)
		return nil
	}
	flow := response.GetFlow()
	if flow == nil {
		flow = &flowpb.Flow{}
		if err := flow.UnmarshalJSON(line); err != nil {
			return err
		}
	}
	c.sendFlow(flow)
	return nil
}

func (c *control) packet(line []byte) error {
	var e event
	if err := json.Unmarshal(line, &e); err != nil {
		return err
	}
	payload, err := c.topology.build(e)
	if err == nil {
		c.send(payload)
	}
	return err
}

// flood writes copies of a flow as fast as possible, with different client ports.
func (c *control) flood(line []byte) error {
	var request struct {
		Flow  *flowpb.Flow
		Count uint32
	}
	if err := json.Unmarshal(line, &request); err != nil {
		return err
	}
	for number := range request.Count {
		flow := proto.CloneOf(request.Flow)
		flow.Time, flow.Uuid = nil, ""
		if tcp := flow.GetL4().GetTCP(); tcp != nil {
			tcp.SourcePort = 32768 + number%28000
		}
		c.sendFlow(flow)
	}
	return nil
}

func (c *control) sendFlow(flow *flowpb.Flow) {
	if flow.Time == nil {
		flow.Time = timestamppb.Now()
	}
	if flow.NodeName == "" {
		flow.NodeName = ntypes.GetAbsoluteNodeName()
	}
	if flow.Uuid == "" {
		flow.Uuid = uuid.NewString()
	}
	c.send(flow)
}

// tick writes an event that is not a flow. Readers of the ring buffer get an event only when another one follows.
func (c *control) tick() {
	c.send(&otypes.AgentEvent{Type: monitorAPI.MessageTypeAgent, Message: monitorAPI.StartMessage(time.Now())})
}

func (c *control) await() {
	done := make(barrier)
	c.send(done)
	<-done
}

func (c *control) send(payload any) {
	c.events <- &otypes.MonitorEvent{UUID: uuid.New(), Timestamp: time.Now(), NodeName: ntypes.GetAbsoluteNodeName(), Payload: payload}
}
