// This program runs the real StatefulSet controller without an API server. Each input line is a JSON request
// with a StatefulSet, its pods and the time. Each output line lists the pods that the controller creates and
// deletes, and the new status.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
	"sync"
	"time"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	listers "k8s.io/client-go/listers/apps/v1"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/record"
	"k8s.io/kubernetes/pkg/controller/history"
	"k8s.io/kubernetes/pkg/controller/statefulset"
)

type request struct {
	Now  time.Time         `json:"now"`
	Set  *apps.StatefulSet `json:"set"`
	Pods []*core.Pod       `json:"pods"`
}

type response struct {
	Status  apps.StatefulSetStatus `json:"status"`
	Created []*core.Pod            `json:"created"`
	Deleted []string               `json:"deleted"`
}

// cluster stands in for the API server: it records the controller's requests.
type cluster struct {
	lock     sync.Mutex // a Parallel set's pods are made at the same time
	pods     []*core.Pod
	response response
}

func (c *cluster) create(pod *core.Pod) error {
	c.lock.Lock()
	defer c.lock.Unlock()
	c.response.Created = append(c.response.Created, pod)
	return nil
}

func (c *cluster) DeletePod(pod *core.Pod) error {
	c.lock.Lock()
	defer c.lock.Unlock()
	c.response.Deleted = append(c.response.Deleted, pod.Name)
	return nil
}

func (c *cluster) GetPod(_, name string) (*core.Pod, error) {
	for _, pod := range c.pods {
		if pod.Name == name {
			return pod, nil
		}
	}
	return nil, apierrors.NewNotFound(schema.GroupResource{Resource: "pods"}, name)
}

func (c *cluster) GetClaim(_, name string) (*core.PersistentVolumeClaim, error) {
	return nil, apierrors.NewNotFound(schema.GroupResource{Resource: "persistentvolumeclaims"}, name)
}

func (c *cluster) UpdateStatefulSetStatus(_ context.Context, _ *apps.StatefulSet, status *apps.StatefulSetStatus) error {
	c.response.Status = *status.DeepCopy()
	return nil
}

// revisions stores the ControllerRevisions in memory.
type revisions struct{ cache.SharedIndexInformer }

func (r revisions) Informer() cache.SharedIndexInformer { return r.SharedIndexInformer }
func (r revisions) Lister() listers.ControllerRevisionLister {
	return listers.NewControllerRevisionLister(r.GetIndexer())
}

func main() {
	world := &cluster{}
	byNamespace := cache.Indexers{cache.NamespaceIndex: cache.MetaNamespaceIndexFunc}
	kept := revisions{cache.NewSharedIndexInformer(&cache.ListWatch{}, &apps.ControllerRevision{}, 0, byNamespace)}
	control := statefulset.NewDefaultStatefulSetControl(
		statefulset.NewStatefulPodControlFromManager(world, &record.FakeRecorder{}), world, history.NewFakeHistory(kept))
	requests, responses := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var input request
		if err := requests.Decode(&input); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		world.pods, world.response = input.Pods, response{Status: input.Set.Status}
		if err := update(control, input); err != nil {
			log.Fatal(err)
		}
		if err := responses.Encode(world.response); err != nil {
			log.Fatal(err)
		}
	}
}
