package main

import (
	"context"
	"encoding/json"
	"net/http"
	"sync"

	observerpb "github.com/cilium/cilium/api/v1/observer"
	"github.com/cilium/cilium/pkg/hubble/build"
	"github.com/cilium/cilium/pkg/hubble/defaults"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// callLog records the calls of GetFlows.
type callLog struct {
	mutex sync.Mutex
	calls []any
}

func (l *callLog) record(ctx context.Context, request *observerpb.GetFlowsRequest) (context.Context, error) {
	headers, _ := metadata.FromIncomingContext(ctx)
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.calls = append(l.calls, map[string]any{"fields": request.GetFieldMask().GetPaths(), "metadata": headers})
	return ctx, nil
}

func (l *callLog) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	for _, call := range l.calls {
		_ = json.NewEncoder(w).Encode(call)
	}
}

// addVersion sets the header that the Cilium agent adds outside of the Hubble server. It is sent with the first message.
func addVersion(service any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	if err := stream.SetHeader(metadata.Pairs(defaults.GRPCMetadataServerVersionKey, build.ServerVersion.SemVer())); err != nil {
		return err
	}
	return next(service, stream)
}
