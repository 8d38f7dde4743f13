//go:build kubernetes134

package main

import (
	"context"
	"time"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/kubernetes/pkg/controller/statefulset"
)

// This release's controller reads the machine's clock, so the pods' times are moved to it.
func update(control statefulset.StatefulSetControlInterface, input request) error {
	ahead := time.Since(input.Now)
	for _, pod := range input.Pods {
		for i := range pod.Status.Conditions {
			condition := &pod.Status.Conditions[i]
			condition.LastTransitionTime = meta.NewTime(condition.LastTransitionTime.Add(ahead))
		}
	}
	_, err := control.UpdateStatefulSet(context.Background(), input.Set, input.Pods)
	return err
}

func (c *cluster) CreatePod(_ context.Context, pod *core.Pod) error { return c.create(pod) }
func (c *cluster) UpdatePod(*core.Pod) error                        { return nil }
func (c *cluster) CreateClaim(*core.PersistentVolumeClaim) error    { return nil }
func (c *cluster) UpdateClaim(*core.PersistentVolumeClaim) error    { return nil }
