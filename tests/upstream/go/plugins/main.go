// Runs kube-scheduler's own plugins on clusters given as JSON: one question a line on standard input, one answer a
// line on standard output.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"

	"github.com/go-logr/logr"
	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/klog/v2"
)

// question asks where the pod fits among the objects. Without a pod it asks how an API server stores the objects.
type question struct {
	Configuration configuration
	Objects       []json.RawMessage
	Pod           *v1.Pod
	// Refused names a plugin by node that is taken to refuse it, so that the other nodes are scored without it.
	Refused map[string]string
}

type answer struct {
	Result any    `json:"result,omitempty"`
	Error  string `json:"error,omitempty"`
}

func main() {
	klog.SetLogger(logr.Discard())
	debug.SetGCPercent(800)
	if err := serve(json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)); !errors.Is(err, io.EOF) {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func serve(input *json.Decoder, output *json.Encoder) error {
	known := profiles{}
	for {
		var q question
		if err := input.Decode(&q); err != nil {
			return fmt.Errorf("read a question: %w", err)
		}
		result, err := resultOf(q, known)
		reply := answer{Result: result}
		if err != nil {
			reply = answer{Error: err.Error()}
		}
		if err := output.Encode(reply); err != nil {
			return fmt.Errorf("write an answer: %w", err)
		}
	}
}

func resultOf(q question, known profiles) (any, error) {
	p, err := known.activate(q.Configuration)
	if err != nil {
		return nil, err
	}
	objects := make([]runtime.Object, len(q.Objects))
	for i, text := range q.Objects {
		if objects[i], err = decode(text); err != nil {
			return nil, err
		}
	}
	if q.Pod == nil {
		return store(objects)
	}
	if err := p.load(objects); err != nil {
		return nil, err
	}
	return p.evaluate(q.Pod, q.Refused)
}
